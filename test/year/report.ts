/** Sums up the clients' histories for each kind of event. */
import { SECOND } from "../../lib/base/mod.ts";
import type { YearEvent } from "./calendar.ts";
import type { Visit } from "./client.ts";
import type { Production } from "./production.ts";

/** An event that has been played. It lasts until the next one starts. */
export interface Period extends Pick<YearEvent, "kind" | "isAccident"> {
  readonly startedAtMs: number;
}

/** The period that a moment belongs to. */
export function periodAt(periods: readonly Period[], atMs: number): Period | undefined {
  return periods.findLast(({ startedAtMs }) => startedAtMs <= atMs);
}

/** A row for each kind of event. An outage is the time between two confirmed writes of one application. */
export function report({ clients, lost }: Production, periods: readonly Period[]): object {
  const outagesMs = new Map<Visit, number>();
  for (const { history } of clients) {
    const writes = history.filter(({ key }) => key !== undefined);
    writes.slice(1).forEach((write, before) => outagesMs.set(write, write.endedAtMs - writes[before]!.endedAtMs));
  }
  const visits = Map.groupBy(
    clients.flatMap(({ history }) => history),
    ({ endedAtMs }) => periodAt(periods, endedAtMs)?.kind,
  );
  return Object.fromEntries([...Map.groupBy(periods, ({ kind }) => kind)].map(([kind, { length }]) => {
    const own = visits.get(kind) ?? [];
    return [kind, {
      "times": length,
      "requests": own.length,
      "failures": own.filter(({ failure }) => failure !== undefined).length,
      "lost writes": own.filter((visit) => lost.has(visit) || visit.missing !== undefined).length,
      "longest outage, s": (Math.max(0, ...own.map((visit) => outagesMs.get(visit) ?? 0)) / SECOND).toFixed(1),
    }];
  }));
}
