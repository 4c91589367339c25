import { DAY, HOUR, LEASE_MS, LEASE_MS_MIN, leaseTiming, MINUTE, SECOND } from "../../base/mod.ts";
import { OWNER_SHARE } from "../../store/kv/mod.ts";
import type { AskedLease } from "../core/mod.ts";

/** A longer silence of the store is an outage, which no lease would have outlasted. */
const STALL_MS_MAX = 1 * MINUTE;
/** A lease has to outlast this many times the stall that was seen, because the next one may be longer. */
const STALL_MARGIN = 1.5;
/** How much each day without a stall shortens the lease. */
const DAILY_STEP_MS = 1 * SECOND;
/** Further stalls of the same size are stored this rarely, to spare a card that is slow already. */
const STORE_EVERY_MS = 1 * HOUR;

/** The lease that a machine needed at its last stall. `atMs` counts from 1970. */
export interface LastStall {
  readonly leaseMs: number;
  readonly atMs: number;
}

/**
 * Finds the shortest lease that a machine can keep. A stall is the time by which the store's answer to a renewal is late,
 * whether the disk, the line or the store was slow. One that the shortest lease does not outlast lengthens the lease, and
 * quiet days shorten it again. Any length is safe, so a wrong clock costs only a restart or a slower failover.
 */
export class MachineLease {
  constructor(private last: LastStall | undefined, private readonly store: (stall: LastStall) => void) {}

  /** Returns the length to ask the store for; undefined to keep the present one. An exempt worker waits for no failover. */
  lengthOf(asked: AskedLease, isExempt: boolean, wallMs: number): number | undefined {
    if (asked === "as before") return undefined;
    if (asked === "shortest") return isExempt ? LEASE_MS : this.#shortestMs(wallMs);
    return asked;
  }

  /** Learns from a renewal. Returns the new length if it has grown. */
  onStall(stallMs: number, wallMs: number): number | undefined {
    if (stallMs <= outlastedMs(LEASE_MS_MIN) || stallMs > STALL_MS_MAX) return undefined;
    const beforeMs = this.#shortestMs(wallMs);
    let leaseMs = beforeMs;
    while (leaseMs < LEASE_MS && outlastedMs(leaseMs) < STALL_MARGIN * stallMs) leaseMs += SECOND;
    const isKnown = leaseMs === this.last?.leaseMs && Math.abs(wallMs - this.last.atMs) < STORE_EVERY_MS;
    if (!isKnown) this.store(this.last = { leaseMs, atMs: wallMs });
    return leaseMs > beforeMs ? leaseMs : undefined;
  }

  #shortestMs(wallMs: number): number {
    if (this.last === undefined) return LEASE_MS_MIN;
    const quietDays = Math.floor(Math.abs(wallMs - this.last.atMs) / DAY);
    return Math.max(LEASE_MS_MIN, this.last.leaseMs - quietDays * DAILY_STEP_MS);
  }
}

/** The longest stall after which the worker of a lease still runs. */
function outlastedMs(leaseMs: number): number {
  const { drainBeforeMs, renewMs } = leaseTiming(leaseMs);
  return OWNER_SHARE * leaseMs - drainBeforeMs - renewMs;
}
