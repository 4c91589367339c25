import type { HistoryPart, Point } from "../overview_types.ts";

/** The graphs of all services. */
export interface Graphs {
  readonly stepMs: number;
  readonly points: ReadonlyMap<string, readonly Point[]>;
}

/** Returns the graphs with the points of a `HistoryPart` appended. */
export function withHistory(graphs: Graphs, { stepMs, pointsMax, points }: HistoryPart): Graphs {
  if (points.length === 0) return { ...graphs, stepMs };
  const longer = points.map(([name, added]) =>
    [name, [...graphs.points.get(name) ?? [], ...added].slice(-pointsMax)] as const
  );
  return { stepMs, points: new Map(longer) };
}
