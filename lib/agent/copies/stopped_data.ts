import { DAY } from "../../base/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { Hold, Ownership } from "../ownership/mod.ts";
import type { DataOptions } from "./data_options.ts";
import type { LocalCopy } from "./data_status.ts";

/** The last time that the backup had a stopped service's data whole. */
interface Stored {
  readonly placeId: string;
  readonly epoch: number;
  /** On the monotonic clock. */
  readonly checkedAtMs: number;
}

/**
 * Gets the `[cell.data]` of stopped services into the cluster's backup. Only an owner writes a backup, and stopped data has
 * none. So its node holds it until the backup is complete and verified, and again each day.
 */
export class StoppedData {
  readonly #holds = new Map<string, { readonly hold: Hold; readonly sinceMs: number }>();
  readonly #stored = new Map<string, Stored>();

  constructor(private readonly options: DataOptions, private readonly ownership: Ownership) {}

  /** Begins or ends the hold of a copy. Returns undefined unless this node has to back stopped data up. */
  review(copy: LocalCopy): { isStored: true } | { isStored: false; waitedMs: number } | undefined {
    const { service, disk, replica } = copy;
    const placeId = this.#isStoppedHere(copy) ? this.options.places().ofService(service)?.id : undefined;
    if (placeId === undefined) return this.#release(service);
    const { epoch } = disk.state!;
    const backup = replica.owner && copy.backup();
    if (backup?.verifiedAt && backup.completeAt && backup.problem === null) {
      this.#stored.set(service, { placeId, epoch, checkedAtMs: performance.now() });
    }
    const stored = this.#stored.get(service);
    if (stored?.placeId === placeId && stored.epoch === epoch && performance.now() - stored.checkedAtMs < DAY) {
      this.#release(service);
      return { isStored: true };
    }
    if (!this.#holds.has(service)) {
      const hold = outsideCalls(() => this.ownership.hold(service));
      // The hold must not keep the data from moving.
      hold.unpin();
      this.#holds.set(service, { hold, sinceMs: performance.now() });
    }
    return { isStored: false, waitedMs: performance.now() - this.#holds.get(service)!.sinceMs };
  }

  #isStoppedHere({ service, disk, settings }: LocalCopy): boolean {
    const fleet = this.options.fleet();
    // This runs for each service every few seconds. Only a release that fails can stop one whose record says otherwise.
    const desired = fleet.desiredState(service);
    if (desired?.size.isStopped === false && desired.code.phase !== "rolling") return false;
    const plan = fleet.plan(service);
    // An instance that drains may still write.
    return plan?.copies !== undefined && plan.size.isStopped && plan.shares.has(fleet.view!.self.id) &&
      this.options.local.supervisor.pidsOf(service).length === 0 && disk.state !== undefined &&
      settings()?.backup === undefined;
  }

  #release(service: string): undefined {
    const { hold } = this.#holds.get(service) ?? {};
    this.#holds.delete(service);
    if (hold !== undefined) outsideCalls(() => hold.end());
  }
}
