import { MINUTE, SECOND } from "../../../base/mod.ts";

/** A record is sent again after this time, if it is new or a node asks for it. */
const SOON_MS = 6 * SECOND;
/** A new record is sent again this many times. */
const EARLY_RESENDS = 2;
/** A record that has not changed is sent this often. */
const LATE_MS = 1 * MINUTE;

/** Decides when a node sends its record. Gossip may lose one, and nothing else repairs that. */
export class DemandResendSchedule {
  #sentAt = -Infinity;
  #left = 0;

  /** Whether the record is due. A true result counts it as sent, so the caller must send it. */
  isDue(hasChanged: boolean, isAskedFor: boolean, now: number): boolean {
    const waitMs = hasChanged ? 0 : this.#left > 0 || isAskedFor ? SOON_MS : LATE_MS;
    if (now - this.#sentAt < waitMs) return false;
    this.#sentAt = now;
    this.#left = hasChanged ? EARLY_RESENDS : Math.max(0, this.#left - 1);
    return true;
  }
}
