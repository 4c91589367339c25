import { answerWithin, MS, SECOND, sum, toCellError } from "../../lib/base/mod.ts";
import type { InstanceRoute, RemoteService, RouteView } from "../../lib/rpc/routing/mod.ts";
import type { ServerStats } from "../../lib/rpc/mod.ts";

/**
 * The duration of one sample of `cell route`. Before the first sample, the client connects to all the instances that it
 * can.
 */
const SAMPLE_MS = 1 * SECOND;
const SPREAD = { ms: 250 * MS, rounds: 10 };
/** The number of concurrent callers. Each pauses between calls, so that sampling adds little load. */
const CALLERS = 8;
const PAUSE_MS = 10 * MS;
/** The time after which a sampling caller stops waiting for an answer. */
const ANSWER_MS_MAX = 250 * MS;
/**
 * The minimum number of calls that other clients must make during a sample for `cell route` to compute each instance's
 * share of the traffic from those calls.
 */
const FOREIGN_CALLS_MIN = 20;

/** An instance's routing state and call rate during one sample. */
export interface InstanceSample extends InstanceRoute {
  /** The rate of calls from all callers, as the instance counts them. Null if the instance did not report it. */
  callsPerSecond: number | null;
  errorsPerSecond: number | null;
}

/**
 * The data that `cell route` shows. Each instance's share of the calls covers this sample only; all other counters are
 * cumulative.
 */
export interface RouteSample extends RouteView {
  instances: InstanceSample[];
  shareOf: "all callers" | "this client";
}

/** The client's routing state and the instances' counters at one moment. */
export interface CounterSnapshot {
  readonly atMs: number;
  readonly view: RouteView;
  readonly stats: ReadonlyMap<string, ServerStats>;
}

/**
 * Yields a sample every second while repeating `call`, or while probing the instances if there is no call. Throws if
 * the call's arguments are invalid.
 */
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

/**
 * Computes the sample between two snapshots. `isPassive` means that this client called no method, so all calls came
 * from other clients.
 */
export function sampleBetween(before: CounterSnapshot, after: CounterSnapshot, isPassive: boolean): RouteSample {
  const seconds = (after.atMs - before.atMs) / SECOND;
  const grown = (instance: string, counter: "calls" | "errors"): number | undefined => {
    const [from, to] = [before, after].map(({ stats }) => stats.get(instance)?.[counter]);
    return from === undefined || to === undefined || to < from ? undefined : to - from;
  };
  const perSecond = (count: number | undefined): number | null =>
    count === undefined ? null : Math.round(count / seconds);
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
      // If this client only sent probes, do not show them as load. Show the instance's own count of calls in flight
      // instead.
      ...(isPassive && { inFlight: 0, load: after.stats.get(route.instance)?.inFlight ?? route.load }),
      share: counts[index]! / Math.max(1, sum(counts)),
      callsPerSecond: perSecond(grown(route.instance, "calls")),
      errorsPerSecond: perSecond(grown(route.instance, "errors")),
    })),
  };
}
