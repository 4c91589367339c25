import { holdsWithin, MS, notStartedError, SECOND } from "../../../base/mod.ts";
import type { Fleet, Plan } from "../../../fleet/mod.ts";

/** The maximum wait for another node to get the lease: enough for the old lease to expire, and for an election. */
const FAILOVER_MS_MAX = 20 * SECOND;
/**
 * The maximum wait if another node gets the lease meanwhile, or while a release with `[cell.data]` rolls out: enough
 * for the default `start_timeout`, after a failover or before the start of the earlier release. It is shorter than the
 * minute after which a caller gives the agent up.
 */
const START_MS_MAX = 55 * SECOND;
/** How long after its start an agent expects to find the majority. Without it, no lease moves, so callers need not wait. */
const MAJORITY_MS_MAX = 10 * SECOND;
/** An instance on another node appears without a step of the fleet. */
const POLL_MS = 20 * MS;
/** How often the plan is computed. At each poll, that would take processor time from the failover itself. */
const REVIEW_MS = 500 * MS;

/** The dependencies of `FailoverWait`. */
export interface FailoverWaitOptions {
  readonly fleet: Fleet;
  /** Whether this node runs or is starting an instance of the service. */
  isHere(service: string): boolean;
  /** Whether another node lists an instance of the service. */
  isElsewhere(service: string): boolean;
  /** Asks another node to start a service that has scaled to zero there. */
  wake(node: string, service: string): Promise<unknown>;
}

/**
 * Makes callers of an `exactly-one` service wait while its lease moves to another node and no instance runs. A service
 * that sleeps on its owner looks the same from here, and that owner may just have died. So the wait also wakes it.
 */
export class FailoverWait {
  readonly #waits = new Map<string, Promise<void>>();
  readonly #createdAtMs = performance.now();

  constructor(private readonly options: FailoverWaitOptions) {}

  /** Whether a service is `exactly-one` and should be running, but has no instance on this node. */
  isAway(service: string): boolean {
    const plan = this.options.fleet.plan(service);
    const isWanted = plan?.size.keep === "exactly-one" && !plan.size.isStopped && plan.releases.length > 0;
    return isWanted && !this.options.isHere(service);
  }

  /**
   * Waits until a service that is failing over has an instance; resolves at once for others. Throws FAILED_PRECONDITION
   * with the reason if none starts.
   */
  async untilRunning(service: string): Promise<void> {
    if (!this.#isFailingOver(service)) return;
    let wait = this.#waits.get(service);
    if (wait === undefined) {
      this.#waits.set(
        service,
        wait = this.#wait(service).finally(() => this.#waits.delete(service)),
      );
    }
    await wait;
  }

  #isFailingOver(service: string): boolean {
    if (!this.isAway(service) || this.options.isElsewhere(service)) return false;
    const { dataNode, copies } = this.options.fleet.plan(service)!;
    return dataNode?.isLive !== false && copies?.candidates.length !== 0;
  }

  async #wait(service: string): Promise<void> {
    const { fleet, isHere, isElsewhere } = this.options;
    const startedAtMs = performance.now();
    const firstOwner = leaseOwnerOf(fleet.plan(service)!);
    let limitMs = FAILOVER_MS_MAX;
    let reviewAtMs = startedAtMs;
    let waking: Promise<unknown> | undefined;
    await holdsWithin(Infinity, () => {
      if (isHere(service) || isElsewhere(service)) return true;
      if (performance.now() < reviewAtMs && !fleet.ended.aborted) return false;
      reviewAtMs = performance.now() + REVIEW_MS;
      if (!this.#isFailingOver(service)) return true;
      const plan = fleet.plan(service)!;
      const { holders, problems, isRollingOut, copies } = fleet.view!.report(plan).service;
      const owner = leaseOwnerOf(plan);
      const isTakenOver = (owner ?? firstOwner) !== firstOwner;
      const maySleep = owner !== undefined && plan.size.minReplicas === 0;
      // A start that fails shows in the holders' states.
      if (maySleep) waking ??= this.options.wake(owner, service).catch(() => {}).finally(() => waking = undefined);
      if (isTakenOver || maySleep || (isRollingOut && copies !== undefined)) limitMs = START_MS_MAX;
      // A node that is skipped without a reason only stands by.
      const haveAllFailed = holders.every(({ state, reason }) =>
        state === "failed" || (state === "skipped" && reason !== null)
      );
      const isCutOff = fleet.view!.isInMinority && owner === undefined &&
        performance.now() - this.#createdAtMs > MAJORITY_MS_MAX;
      if (haveAllFailed || isCutOff || performance.now() - startedAtMs > limitMs || fleet.ended.aborted) {
        const why = problems.length === 0 ? "See cell status --all" : problems.join("; ");
        throw notStartedError("FAILED_PRECONDITION", `${service} is exactly-one, and no instance runs: ${why}`);
      }
      return false;
    }, { changed: fleet.stepped, intervalMs: POLL_MS });
  }
}

/** Returns the id of the live node that reports having a service's lease. */
function leaseOwnerOf({ reports }: Plan): string | undefined {
  return reports.values().find(({ isFresh, status }) => isFresh && status.hasLease)?.node.id;
}
