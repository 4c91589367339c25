import { SECOND } from "../../lib/base/mod.ts";
import { Random, Timeline } from "../../lib/base/sim/mod.ts";
import { type Caller, type Environment, ROUND_TRIP_MS } from "./callers.ts";
import type { Scenario } from "./scenarios.ts";
import { ALLOCATED_CORES, type Job, SimulatedServer } from "./simulated_server.ts";

/** A call without an answer after this time fails. */
export const DEADLINE_MS = 5 * SECOND;
/** A call's work is drawn from a normal distribution with this mean and the same deviation, and is at least 0. */
const WORK_MS = 80;
/** The mean of that work. */
const MEAN_WORK_MS = 1.0833 * WORK_MS;

/** How large a run is. */
export interface Size {
  /** Of clients, and of servers. */
  readonly count: number;
  readonly warmUpMs: number;
  readonly measureMs: number;
  readonly seed: number;
}

/** The result of one run, as its callers saw it. A call that failed counts as one that took the whole deadline. */
export interface Figures {
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  /** The share of calls that failed. */
  readonly errors: number;
  /** Calls a second that succeeded. */
  readonly goodput: number;
}

/** Runs one scenario. With one seed, all kinds of callers meet the same calls and the same neighbours. */
export function simulate(
  scenario: Scenario,
  makeCaller: (around: Environment) => Caller,
  { count, warmUpMs, measureMs, seed }: Size,
): Figures {
  const timeline = new Timeline();
  const zoneOf = (index: number): number => index % (scenario.zones ?? 1);
  const servers = Array.from(
    { length: count },
    (_, index) => new SimulatedServer(`s@${index}`, zoneOf(index), timeline),
  );
  scenario.setUp({ servers, timeline, chance: new Random(seed), beginMs: warmUpMs });
  const chance = new Random(seed + 1);
  const callers = servers.map((_, index) => makeCaller({ servers, timeline, chance, zone: zoneOf(index) }));
  const demand = new Random(seed + 2);
  const gapMs = MEAN_WORK_MS / (scenario.load * count * ALLOCATED_CORES);
  const latencies: number[] = [];
  const deadlines: { readonly atMs: number; giveUp(): void }[] = [];
  let expired = 0;

  const call = (): void => {
    const madeAtMs = timeline.now;
    const index = demand.integer(0, count - 1);
    const workMs = Math.max(0, WORK_MS * (1 + normal(demand)));
    const record = (tookMs: number): unknown => madeAtMs >= warmUpMs && latencies.push(tookMs);
    const placed = callers[index]!();
    if (placed === undefined) return void record(DEADLINE_MS);
    const { server } = placed;
    const tripMs = ROUND_TRIP_MS[server.distanceFrom(zoneOf(index))]!;
    let isOver = false;
    const end = (isFailure: boolean, report?: { inFlight: number; latencyMs: number }): void => {
      if (isOver) return;
      isOver = true;
      placed.end(isFailure, timeline.now - madeAtMs, report);
      record(isFailure ? DEADLINE_MS : timeline.now - madeAtMs);
    };
    const onDone = (isFailure: boolean): void => {
      const report = { inFlight: server.inFlight, latencyMs: server.latencyMs };
      timeline.after(tripMs, () => end(isFailure, report));
    };
    const job: Job = { doneAt: 0, arrivedAtMs: 0, workMs, onDone };
    server.take(job);
    deadlines.push({ atMs: madeAtMs + DEADLINE_MS, giveUp: () => isOver || (server.cancel(job), end(true)) });
  };
  const runUntil = (atMs: number): void => {
    for (; (deadlines[expired]?.atMs ?? Infinity) <= atMs; expired++) {
      timeline.runUntil(deadlines[expired]!.atMs);
      deadlines[expired]!.giveUp();
    }
    timeline.runUntil(atMs);
  };

  while (timeline.now < warmUpMs + measureMs) {
    call();
    runUntil(timeline.now - gapMs * Math.log(1 - demand.next()));
  }
  runUntil(timeline.now + DEADLINE_MS);
  return figuresOf(Float64Array.from(latencies).sort(), measureMs);
}

function figuresOf(sorted: Float64Array, measureMs: number): Figures {
  const at = (share: number): number => sorted[Math.floor(share * (sorted.length - 1))]!;
  const succeeded = sorted.findLastIndex((tookMs) => tookMs < DEADLINE_MS) + 1;
  return {
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    p999Ms: at(0.999),
    errors: 1 - succeeded / sorted.length,
    goodput: succeeded * SECOND / measureMs,
  };
}

/** From the standard normal distribution (Box and Muller). */
function normal(chance: Random): number {
  return Math.sqrt(-2 * Math.log(1 - chance.next())) * Math.cos(2 * Math.PI * chance.next());
}
