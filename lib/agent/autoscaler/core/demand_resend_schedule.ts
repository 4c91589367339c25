import { MINUTE, SECOND } from "../../../base/mod.ts";

/**
 * The delay before a node gossips its load report (`Demand`) again, if the report changed recently or another node has
 * asked for it.
 */
const SOON_MS = 6 * SECOND;
/** How many times a changed demand record is resent at intervals of `SOON_MS`. */
const EARLY_RESENDS = 2;
/** The interval at which an unchanged demand record is resent. */
const LATE_MS = 1 * MINUTE;

/**
 * Decides when a node gossips its demand record, which reports the load of an autoscaled service. The node repeats
 * unchanged records too, because nothing else makes up for a lost message.
 */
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
