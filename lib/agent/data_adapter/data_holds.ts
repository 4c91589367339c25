import { once } from "node:events";
import { MINUTE, MS, SECOND } from "../../base/mod.ts";
import type { Replica } from "../../data/replication/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { DataOptions } from "./data_leases.ts";
import type { Transfers } from "./transfers.ts";

/**
 * How long a command waits for this node to become the owner of a service's data. A lost owner's lease may have to
 * expire first. The time to verify the local copy does not count.
 */
const OWN_MS_MAX = 25 * SECOND;
/** The maximum time for which a command that waits at a prompt keeps a failing service from moving. */
const PINNED_MS_MAX = 5 * MINUTE;
const POLL_MS = 20 * MS;

/**
 * Tracks the commands that need this node to own a service's data. The data of a stopped service has an owner only
 * during such a hold. A hold only makes the node request ownership: the store and the lease decide, as for a start.
 */
export class DataHolds {
  readonly #holds = new Set<{ readonly service: string; wasFailing: boolean }>();

  constructor(
    private readonly fleet: DataOptions["fleet"],
    private readonly transfers: Pick<Transfers, "isReplacing" | "backedUp">,
    private readonly onChange: (service: string) => void,
  ) {}

  /**
   * Whether a running command needs this node to own the service's data. False once the placement moves the service
   * away, unless files are being replaced or the service is failing. A failing service moves from node to node, so no
   * repair could finish.
   */
  has(service: string): boolean {
    const holds = [...this.#holds].filter((hold) => hold.service === service);
    if (holds.length === 0) return false;
    return this.transfers.isReplacing(service) || holds.some(({ wasFailing }) => wasFailing) ||
      this.fleet().plan(service)?.shares.has(this.fleet().session?.core.self.id ?? "") === true;
  }

  /** See `DataApi.holdData`. */
  async *hold(service: string, replica: Replica, ended: AbortSignal): AsyncGenerator<boolean, void, void> {
    const reports = [...this.fleet().plan(service)?.reports.values() ?? []].filter(({ isFresh }) => isFresh);
    const wasFailing = reports.some(({ status }) => status.attempt?.state === "failed") &&
      reports.every(({ status }) => status.up === 0);
    const hold = { service, wasFailing };
    const isOwner = (): boolean => replica.mayRun && replica.owner !== undefined;
    this.#holds.add(hold);
    const timer = setTimeout(() => {
      hold.wasFailing = false;
      outsideCalls(() => this.onChange(service));
    }, PINNED_MS_MAX).unref();
    try {
      outsideCalls(() => this.onChange(service));
      let untilMs = performance.now() + OWN_MS_MAX;
      while (!isOwner() && !ended.aborted && performance.now() < untilMs) {
        if (replica.isPreparing && replica.problem === undefined) untilMs = performance.now() + OWN_MS_MAX;
        await Bun.sleep(POLL_MS);
      }
      yield isOwner();
      if (!ended.aborted) await once(ended, "abort");
    } finally {
      clearTimeout(timer);
      hold.wasFailing = false;
      // Keep the hold until the pushed files are backed up: a stopped service has no other owner that would do it.
      outsideCalls(() =>
        void this.transfers.backedUp(service).then(() => {
          this.#holds.delete(hold);
          this.onChange(service);
        })
      );
    }
  }
}
