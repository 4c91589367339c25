import { SYNC_PERMIT_MS } from "../../../host/home/mod.ts";
import { needsOwnSync, type OwnerRecord } from "../owner_record.ts";
import type { DeferralPermit } from "../ports.ts";
import type { Platter } from "./simulated_disk.ts";

/** Both sides of a node's `SyncPermit`. */
export class SimulatedSyncPermit implements DeferralPermit {
  #askedUntilMs = -Infinity;
  #grantedUntilMs = -Infinity;

  constructor(private readonly nowMs: () => number, private readonly ignoresRevocation = false) {}

  get isAsked(): boolean {
    return this.nowMs() < this.#askedUntilMs;
  }

  /** A busy worker commits. */
  onCommit(platter: Platter): void {
    this.#askedUntilMs = this.nowMs() + SYNC_PERMIT_MS;
    if (this.nowMs() < this.#grantedUntilMs) platter.hasSkippedSync = true;
  }

  onAgentExit(): void {
    this.#grantedUntilMs = -Infinity;
  }

  grant(): void {
    this.#grantedUntilMs = this.nowMs() + SYNC_PERMIT_MS;
  }

  revoke(): void {
    if (!this.ignoresRevocation) this.#grantedUntilMs = -Infinity;
  }

  /** A simulated agent never outlives its successor's start. */
  assertRevoked(): void {}
}

/** Whether a power cut now would leave a disk whole, or else marked and not needed by the store's `record`. */
export function isSafeFromTearing(
  { hasSkippedSync, isTorn, state }: Platter,
  record: OwnerRecord | undefined,
): boolean {
  if (state === undefined || (!hasSkippedSync && !isTorn)) return true;
  const isNeeded = record?.owner === state.id && needsOwnSync(record);
  return state.mayBeTorn === true && !isNeeded;
}
