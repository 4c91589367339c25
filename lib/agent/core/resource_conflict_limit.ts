import type { Slot } from "./slot.ts";
import type { SlotTable } from "./slot_table.ts";

/** Determines how many instances of a release can run together when they compete for a resource, such as a port. */
export class ResourceConflictLimit {
  /**
   * The slots that were up at the last scaling, swap or restart. They prove that this many instances can run together,
   * so a later conflict does not lower the limit below their number.
   */
  #proof: Slot[] = [];

  /** Remembers the slots that are up. Call it before scaling, a swap or a restart. */
  prove(slots: SlotTable): void {
    this.#proof = slots.all().filter(({ isUp, hasSettled }) => isUp && hasSettled);
  }

  /**
   * Records that `slot` failed because `owner` holds a resource, such as a port. The slot no longer counts as proof
   * that the instances can run together, since it had not opened the resource while it was up.
   */
  disprove(slot: Slot, owner: Slot | undefined): void {
    if (owner !== undefined) owner.ownsResource = true;
    this.#proof = this.#proof.filter((other) => other !== slot);
  }

  /**
   * Returns how many instances can run, given that `slot` had a conflict. Infinity if its release has no other slot.
   */
  without(slot: Slot, slots: SlotTable): number {
    const others = slots.of(slot.release).filter((other) => other !== slot);
    if (others.length === 0) return Infinity;
    // Count the port's owner even while it is starting: a slot that is up may not have tried to bind the port yet.
    const able = others.filter((other) => other.isUp || (other.ownsResource && other.isPromising)).length;
    const proved = this.#proof.map(({ release }) => this.#proof.filter((other) => other.release === release).length);
    return Math.max(able === 0 ? others.length : able, ...proved);
  }
}
