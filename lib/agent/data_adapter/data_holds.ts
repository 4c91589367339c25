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
/**
 * The maximum time for which a data command keeps a failing service's data on this node. Without a limit, a command
 * that waits at a prompt would keep the service from moving.
 */
const PINNED_MS_MAX = 5 * MINUTE;
const POLL_MS = 20 * MS;

/**
 * Tracks holds: requests by running commands that this node own a service's data, which otherwise has no owner while
 * the service is stopped. A hold does not grant ownership; the node must still get it through the Raft store and the
 * lease.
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
   * away, unless files are being replaced or the service is failing: a failing service keeps moving between nodes,
   * which would interrupt every command that repairs its data.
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
      // Keep owning the data until the files that the command has pushed are backed up. Only the owner makes backups,
      // and a stopped service's data has no owner after the hold ends.
      outsideCalls(() =>
        void this.transfers.backedUp(service).then(() => {
          this.#holds.delete(hold);
          this.onChange(service);
        })
      );
    }
  }
}
