import type { HistoryPart, LogBatch, Overview, Point } from "../overview_types.ts";
import type { Shape } from "./elements.ts";

/** Why the page shows nothing new. */
export interface Outage {
  /** The status of the gateway's refusal; undefined when it does not answer. */
  readonly status: number | undefined;
  readonly message: string;
}

/** The graphs of all services. */
export interface Graphs {
  readonly stepMs: number;
  readonly points: ReadonlyMap<string, readonly Point[]>;
}

/** Everything that the views show. */
export interface PageState {
  overview: Overview | undefined;
  /** When the overview came, in epoch milliseconds. */
  receivedAt: number;
  outage: Outage | undefined;
  hasToken: boolean;
  graphs: Graphs;
  /** Where the pointer is on the graphs, from 0 (oldest) to 1 (now). */
  pointer: number | undefined;
  /** The service that the address names after its `#`. */
  selected: string | undefined;
  showsAllTroubles: boolean;
  /** The room for the picture of calls, in pixels. */
  pictureWidth: number;
  logs: LogState;
}

/** The part of the state that is about logs. */
export interface LogState extends Pick<LogBatch, "skipped" | "unfollowed"> {
  /** Sorted by time. A line is described once, so that an update passes it over. */
  lines: { readonly time: number; readonly shape: Shape }[];
  match: string;
  isPaused: boolean;
  outage: Outage | undefined;
}

/** The graphs with the points of one more line. */
export function withHistory(graphs: Graphs, { stepMs, pointsMax, points }: HistoryPart): Graphs {
  if (points.length === 0) return { ...graphs, stepMs };
  const longer = points.map(([name, added]) =>
    [name, [...graphs.points.get(name) ?? [], ...added].slice(-pointsMax)] as const
  );
  return { stepMs, points: new Map(longer) };
}
