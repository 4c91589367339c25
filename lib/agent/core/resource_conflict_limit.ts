import type { Slot } from "./slot.ts";
import type { SlotTable } from "./slot_table.ts";

/** How many instances of a release can run beside each other, where each needs something that there is only so much of. */
export class ResourceConflictLimit {
  /** They ran when something else was asked for. Where as many no longer can, the code is at fault and not the number. */
  #proof: Slot[] = [];

  /** Another number, other code or fresh processes are asked for. */
  prove(slots: SlotTable): void {
    this.#proof = slots.all().filter(({ isUp, hasSettled }) => isUp && hasSettled);
  }

  /** A slot could not have what `owner` has. If it was up before, it had not opened that yet. */
  disprove(slot: Slot, owner: Slot | undefined): void {
    if (owner !== undefined) owner.ownsResource = true;
    this.#proof = this.#proof.filter((other) => other !== slot);
  }

  /** How many can run without such a slot. Infinity when no other one of its release can have what it needs. */
  without(slot: Slot, slots: SlotTable): number {
    const others = slots.of(slot.release).filter((other) => other !== slot);
    if (others.length === 0) return Infinity;
    // The owner may still be starting while another one is up that has not tried its port yet.
    const able = others.filter((other) => other.isUp || (other.ownsResource && other.isPromising)).length;
    const proved = this.#proof.map(({ release }) => this.#proof.filter((other) => other.release === release).length);
    return Math.max(able === 0 ? others.length : able, ...proved);
  }
}
