import { MINUTE, SECOND } from "../../base/mod.ts";
import { canReplaceOwner, type OwnerRecord } from "./owner_record.ts";
import type { ReplicaPorts } from "./ports.ts";

/** How long an owner with a full disk waits before it hands over. Meanwhile it learns of other full disks. */
const FULL_DISK_MS = 4 * SECOND;
/** How long it then leaves the data to the others, even if stopping the service has freed some room. */
const HAND_OVER_MS_MAX = 1 * MINUTE;

/** Decides when an owner with a full disk leaves the data to its followers. */
export class FullDiskWatch {
  /** Since when the disk has been full; Infinity if it has room. */
  #fullSinceMs = Infinity;
  #handsOverUntilMs = -Infinity;

  constructor(private readonly ports: ReplicaPorts) {}

  /** Whether the last `check` found the disk full. */
  get isFull(): boolean {
    return this.#fullSinceMs !== Infinity;
  }

  check(): void {
    const { ports } = this;
    this.#fullSinceMs = ports.isDiskFull() ? Math.min(this.#fullSinceMs, ports.clock.steadyMs()) : Infinity;
  }

  /** Counts anew, so that a new owner's worker has time to start and its followers to report their disks. */
  reset(): void {
    this.#fullSinceMs = Infinity;
    this.#handsOverUntilMs = -Infinity;
  }

  /** Checks the owner's disk, and returns whether a hand-over begins. */
  beginsHandOver(record: OwnerRecord): boolean {
    this.check();
    const nowMs = this.ports.clock.steadyMs();
    if (nowMs - this.#fullSinceMs < FULL_DISK_MS || !this.#isReplaceable(record)) return false;
    this.#handsOverUntilMs = nowMs + HAND_OVER_MS_MAX;
    return true;
  }

  isHandingOver(record: OwnerRecord | undefined): boolean {
    return this.ports.clock.steadyMs() < this.#handsOverUntilMs && record !== undefined && this.#isReplaceable(record);
  }

  /** Whether this node is the last owner, and other nodes can take its place. */
  #isReplaceable(record: OwnerRecord): boolean {
    const { disk: { state }, hasLiveCopy, mayRunOn, isRunning } = this.ports;
    const settings = this.ports.settings();
    if (settings === undefined || record.owner !== state?.id || state.isForced) return false;
    return canReplaceOwner(record, settings, (node) => hasLiveCopy(node) && mayRunOn(node), isRunning());
  }
}
