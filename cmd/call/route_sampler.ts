import { answerWithin, MS, SECOND, toCellError } from "../../lib/base/mod.ts";
import type { InstanceRoute, RemoteService, RouteView } from "../../lib/rpc/routing/mod.ts";
import type { ServerStats } from "../../lib/rpc/mod.ts";

/** A sample covers this time. Before the first one, the client connects to further instances until there is no more. */
const SAMPLE_MS = 1 * SECOND;
const SPREAD = { ms: 250 * MS, rounds: 10 };
/** So many calls are under way at most, and each caller pauses between two: sampling must not be the load. */
const CALLERS = 8;
const PAUSE_MS = 10 * MS;
/** A caller goes on without an answer after this time. */
const ANSWER_MS_MAX = 250 * MS;
/** Fewer calls of other callers in a sample say nothing of shares. */
const FOREIGN_CALLS_MIN = 20;

/** An instance during one sample. */
export interface InstanceSample extends InstanceRoute {
  /** Of all callers, as the instance counts them; null if it did not say. */
  callsPerSecond: number | null;
  errorsPerSecond: number | null;
}

/** What `cell route` shows. Shares are those of the sample; all other counters count from the beginning. */
export interface RouteSample extends RouteView {
  instances: InstanceSample[];
  shareOf: "all callers" | "this client";
}

/** What is known at one moment. */
export interface CounterSnapshot {
  readonly atMs: number;
  readonly view: RouteView;
  readonly stats: ReadonlyMap<string, ServerStats>;
}

/** A sample for each second, while `call` is made all the while, or the instances are probed. Throws wrong arguments. */
export async function* routeSamples(
  service: RemoteService,
  call: (() => Promise<unknown>) | undefined,
): AsyncGenerator<RouteSample, void, void> {
  const survey = service.prober();
  const snapshot = async (): Promise<CounterSnapshot> => {
    const stats = await survey.stats();
    return { atMs: performance.now(), view: service.route(), stats };
  };
  let isOver = false;
  const keepCalling = async (): Promise<void> => {
    while (!isOver) {
      await answerWithin(call?.() ?? survey.probe(), ANSWER_MS_MAX).catch((thrown: unknown) => {
        if (toCellError(thrown).code === "INVALID_ARGUMENT") throw thrown;
      });
      await Bun.sleep(2 * PAUSE_MS * Math.random());
    }
  };
  const callers = Promise.all(Array.from({ length: CALLERS }, keepCalling));
  try {
    for (
      let round = 0, connections = 0;
      round < SPREAD.rounds && connections < service.route().counters.connections;
      round++
    ) {
      connections = round === 0 ? 0 : service.route().counters.connections;
      await answerWithin(callers, SPREAD.ms);
    }
    for (let before = await snapshot();;) {
      await answerWithin(callers, SAMPLE_MS);
      const after = await snapshot();
      yield sampleBetween(before, after, call === undefined);
      before = after;
    }
  } finally {
    isOver = true;
  }
}

/** What happened between two moments. `isPassive`: this client has called no method, so all calls were those of others. */
export function sampleBetween(before: CounterSnapshot, after: CounterSnapshot, isPassive: boolean): RouteSample {
  const seconds = (after.atMs - before.atMs) / SECOND;
  const grown = (instance: string, counter: "calls" | "errors"): number | undefined => {
    const [from, to] = [before, after].map(({ stats }) => stats.get(instance)?.[counter]);
    return from === undefined || to === undefined || to < from ? undefined : to - from;
  };
  const perSecond = (count: number | undefined): number | null =>
    count === undefined ? null : Math.round(count / seconds);
  const sum = (counts: readonly number[]): number => counts.reduce((total, count) => total + count, 0);
  const { instances } = after.view;
  const served = instances.map(({ instance }) => grown(instance, "calls") ?? 0);
  const picked = instances.map(({ instance, picks }) =>
    Math.max(0, picks - (before.view.instances.find((other) => other.instance === instance)?.picks ?? 0))
  );
  const isForeign = isPassive && sum(served) >= FOREIGN_CALLS_MIN;
  const counts = isForeign ? served : picked;
  return {
    ...after.view,
    shareOf: isForeign ? "all callers" : "this client",
    instances: instances.map((route, index) => ({
      ...route,
      // Probes are no load.
      ...(isPassive && { inFlight: 0, load: after.stats.get(route.instance)?.inFlight ?? route.load }),
      share: counts[index]! / Math.max(1, sum(counts)),
      callsPerSecond: perSecond(grown(route.instance, "calls")),
      errorsPerSecond: perSecond(grown(route.instance, "errors")),
    })),
  };
}
