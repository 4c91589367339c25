import { LEASE_MS_MIN, SECOND } from "../../base/mod.ts";
import { attemptOf, type Plan } from "./service_plan.ts";
import type { FleetLeases } from "./supervisor_interface.ts";

/** How long the lease stays free for each better candidate. A node that reaches the store takes it within a second. */
const FREE_MS_PER_RANK = LEASE_MS_MIN;
/** The interval at which the Raft store is asked about the lease. */
const POLL_MS = 1 * SECOND;

/** The dependencies of a `StandInWatch`. */
export interface StandInWatchOptions {
  readonly leases: FleetLeases;
  steadyMs(): number;
  requestReconcile(service: string): void;
}

/**
 * Lets this node's copy of a service's data stand in for a chosen node that gossips, but cannot reach the Raft store.
 * Placement counts such a node as well, and would wait for it forever.
 *
 * The evidence is a lease that stays free while the chosen node waits for it. An outage of the whole store gives no such
 * evidence, so it moves no data. Only this node's plan changes; the others follow once it reports the lease.
 */
export class StandInWatch {
  /** This node's id while it stands in. */
  standIn: string | undefined;
  /** When the next `step` is due if nothing else triggers one. */
  nextAtMs = Infinity;
  /** The present wait for the lease. A late answer of the store changes only the wait in which it was requested. */
  #wait: { freeSinceMs: number; askAtMs: number } | undefined;

  constructor(private readonly service: string, private readonly options: StandInWatchOptions) {}

  /** Follows a new plan. Requests another one when `standIn` changes. */
  step(plan: Plan, self: string): void {
    const rank = plan.copies?.candidates.findIndex(({ id }) => id === self) ?? -1;
    const isLeased = plan.reports.values().some(({ isFresh, status }) => isFresh && status.hasLease);
    const isNeeded = rank >= 0 && !isLeased && !plan.size.isStopped;
    if (!isNeeded && this.standIn !== undefined) {
      this.standIn = undefined;
      this.options.requestReconcile(this.service);
    }
    if (isNeeded && this.standIn === undefined && rank > 0 && isChosenWaiting(plan)) this.#poll(self, rank);
    else this.#wait = undefined;
    this.nextAtMs = this.#wait?.askAtMs ?? Infinity;
  }

  #poll(self: string, rank: number): void {
    const { leases, steadyMs, requestReconcile } = this.options;
    // Every failover and restart has a short wait, which is not worth a request.
    const wait = this.#wait ??= { freeSinceMs: Infinity, askAtMs: steadyMs() + POLL_MS };
    if (steadyMs() < wait.askAtMs) return;
    wait.askAtMs = Infinity;
    leases.askIsFree?.(this.service, (isFree) => {
      if (wait !== this.#wait) return;
      const nowMs = steadyMs();
      wait.freeSinceMs = isFree ? Math.min(wait.freeSinceMs, nowMs) : Infinity;
      wait.askAtMs = nowMs + POLL_MS;
      if (nowMs - wait.freeSinceMs >= rank * FREE_MS_PER_RANK) this.standIn = self;
      requestReconcile(this.service);
    });
  }
}

/** Whether the best candidate lacks only the lease. */
function isChosenWaiting({ copies, reports, releases }: Plan): boolean {
  return attemptOf(reports.get(copies!.candidates[0]!.id), releases[0])?.state === "standby";
}
