import { SECOND } from "../../base/mod.ts";
import { isGuardedByOlderCell } from "./guard.ts";

/** The whole drain takes up to 13 s more (`RelayTable.drain`), and must fit `OLD_AGENT_MS_MAX`. */
const RELAYED_CALLS_MS_MAX = 25 * SECOND;
/** In a rollback, the guard of Cell 0.2.0 kills an agent that is not back in 30 s. This drain takes at most 19 s. */
const OLDER_GUARD_CALLS_MS_MAX = 8 * SECOND;

/** Returns how long an agent that restarts now waits for a slow relayed call. */
export function relayDrainLimitMs(): number {
  return isGuardedByOlderCell() ? OLDER_GUARD_CALLS_MS_MAX : RELAYED_CALLS_MS_MAX;
}
