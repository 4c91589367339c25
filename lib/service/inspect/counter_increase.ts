import type { ProcessReading } from "../agent_api/mod.ts";
import { MINUTE } from "../../base/mod.ts";
import type { CallerTotals, Durations, OutcomeTotals } from "../../net/wire/mod.ts";

/**
 * How long a missing process is remembered. A draining process is no longer listed, and its final reading comes later.
 */
const REMEMBERED_MS = 2 * MINUTE;

/** The increase of one process's counters between two readings. */
export interface Increase {
  readonly service: string;
  readonly instance: string;
  /** The process's uptime, if this is its first reading and so covers its whole life. */
  readonly lifeMs: number | undefined;
  readonly calls: number;
  readonly errors: number;
  readonly cpuMs: number;
  /** The outcomes whose counts have grown. */
  readonly outcomes: readonly OutcomeTotals[];
  readonly callers: readonly CallerTotals[];
}

/** Turns counters that begin anew with every process into increases, which can be added up. */
export class Increases {
  readonly #last = new Map<string, { reading: ProcessReading; atMs: number }>();

  /** `known` are readings that were counted already. */
  constructor(known: readonly ProcessReading[] = [], nowMs = 0) {
    for (const reading of known) this.#last.set(keyOf(reading), { reading, atMs: nowMs });
  }

  /** The newest reading of each process that is remembered. */
  get known(): ProcessReading[] {
    return [...this.#last.values()].map(({ reading }) => reading);
  }

  /** Returns each process's increase since its previous reading. `nowMs` is monotonic. */
  since(readings: readonly ProcessReading[], nowMs: number): Increase[] {
    const increases = readings.map((reading) => {
      const before = this.#last.get(keyOf(reading))?.reading;
      const counters = reading.counters ?? before?.counters ?? null;
      const cpuMs = reading.cpuMs ?? before?.cpuMs ?? null;
      this.#last.set(keyOf(reading), { reading: { ...reading, counters, cpuMs }, atMs: nowMs });
      return increaseOf(reading, before);
    });
    for (const [key, { atMs }] of this.#last) if (nowMs - atMs > REMEMBERED_MS) this.#last.delete(key);
    return increases;
  }
}

function keyOf({ instance, pid }: ProcessReading): string {
  return `${instance} ${pid}`;
}

function increaseOf(
  { service, instance, cpuMs, counters }: ProcessReading,
  before: ProcessReading | undefined,
): Increase {
  const usedMs = Math.max(0, (cpuMs ?? 0) - (before?.cpuMs ?? 0));
  if (counters === null) {
    const lifeMs = before === undefined ? Infinity : undefined;
    return { service, instance, lifeMs, calls: 0, errors: 0, cpuMs: usedMs, outcomes: [], callers: [] };
  }
  // Counters can reset under the same pid: for an in-process role, and for an agent after `exec`.
  const isSame = before?.counters != null && before.counters.uptimeMs <= counters.uptimeMs &&
    before.counters.calls <= counters.calls;
  const last = isSame ? before.counters! : undefined;
  const outcomes = new Map(last?.totals?.outcomes.map((one) => [`${one.code} ${one.method}`, one.durations]));
  const callers = new Map(last?.totals?.callers.map((one) => [one.service, one]));
  return {
    service,
    instance,
    lifeMs: isSame ? undefined : counters.uptimeMs,
    calls: counters.calls - (last?.calls ?? 0),
    errors: counters.errors - (last?.errors ?? 0),
    cpuMs: usedMs,
    outcomes: (counters.totals?.outcomes ?? [])
      .map((one) => ({ ...one, durations: minus(one.durations, outcomes.get(`${one.code} ${one.method}`)) }))
      .filter(({ durations }) => durations.counts.length > 0),
    callers: (counters.totals?.callers ?? []).map(({ service, calls, errors, durations }) => {
      const earlier = callers.get(service);
      return {
        service,
        calls: calls - (earlier?.calls ?? 0),
        errors: errors - (earlier?.errors ?? 0),
        durations: minus(durations, earlier?.durations),
      };
    }).filter(({ calls }) => calls > 0),
  };
}

function minus(now: Durations, before: Durations | undefined): Durations {
  if (before === undefined) return now;
  const rest: Durations = { upperMicros: [], counts: [], sumMicros: Math.max(0, now.sumMicros - before.sumMicros) };
  // One merge pass is enough: both bucket lists are sorted, and every bucket of the earlier reading is still in the
  // later one.
  for (let bucket = 0, earlier = 0; bucket < now.counts.length; bucket++) {
    const upper = now.upperMicros[bucket]!;
    const count = now.counts[bucket]! - (before.upperMicros[earlier] === upper ? before.counts[earlier++]! : 0);
    if (count <= 0) continue;
    rest.upperMicros.push(upper);
    rest.counts.push(count);
  }
  return rest;
}
