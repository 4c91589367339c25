/** `cell __lock_watchdog GRACE_MS`: ends the command of a `cell lock` that was killed or suspended. */
export { runLockWatchdog as main } from "../store/lock_watchdog.ts";
