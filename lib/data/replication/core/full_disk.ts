import { MINUTE, SECOND } from "../../../base/mod.ts";
import { canReplaceOwner, type OwnerRecord } from "../owner_record.ts";
import type { Facts } from "./facts.ts";

/** How long an owner with a full disk waits before it hands over. Meanwhile it learns of other full disks. */
const FULL_DISK_MS = 4 * SECOND;
/** How long it then leaves the data to the others, even if stopping the service has freed some room. */
const HAND_OVER_MS_MAX = 1 * MINUTE;

/** Decides when an owner with a full disk leaves the data to its followers. */
export class FullDiskWatch {
  /** Since when the disk has been full; Infinity if it has room. */
  #fullSinceMs = Infinity;
  #handsOverUntilMs = -Infinity;

  get isFull(): boolean {
    return this.#fullSinceMs !== Infinity;
  }

  observe({ isDiskFull, nowMs }: Facts): void {
    this.#fullSinceMs = isDiskFull ? Math.min(this.#fullSinceMs, nowMs) : Infinity;
  }

  isHandOverDue(facts: Facts, record: OwnerRecord | undefined): boolean {
    return facts.nowMs - this.#fullSinceMs >= FULL_DISK_MS && isReplaceable(facts, record);
  }

  beginHandOver({ nowMs }: Facts): void {
    this.#handsOverUntilMs = nowMs + HAND_OVER_MS_MAX;
  }

  isHandingOver(facts: Facts, record: OwnerRecord | undefined): boolean {
    return facts.nowMs < this.#handsOverUntilMs && isReplaceable(facts, record);
  }
}

/** Whether this node is the last owner, and other nodes can take its place. */
function isReplaceable({ copy, settings, isAble, isRunning }: Facts, record: OwnerRecord | undefined): boolean {
  if (settings === undefined || copy === undefined || record?.owner !== copy.id || copy.isForced) return false;
  return canReplaceOwner(record, settings, isAble, isRunning);
}
