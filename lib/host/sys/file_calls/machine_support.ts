import { constants } from "node:os";
import { SECOND } from "../../../base/mod.ts";
import { errnoOf } from "../ffi/errno.ts";
import { textIfReadable } from "../files/read_if_readable.ts";
import { canInterceptWrites, installFilter } from "./call_filter.ts";
import { BPF, VERDICT } from "../confinement/filter_program.ts";

const TRIAL_MS_MAX = 5 * SECOND;

let isBelowListener: boolean | undefined;

/**
 * Whether this process's descendants can be intercepted. A process can have only one listener, and some container managers
 * have taken that. Only a trial shows it, so `trialCommand` has to call `runListenerTrial`. Throws if that cannot start.
 */
export function canInterceptChildren(trialCommand: readonly string[]): boolean {
  if (!canInterceptWrites()) return false;
  isBelowListener ??= /^Seccomp:\s2/m.test(textIfReadable("/proc/self/status") ?? "") &&
    Bun.spawnSync([...trialCommand], { cwd: "/", env: {}, timeout: TRIAL_MS_MAX }).exitCode === constants.errno.EBUSY;
  return !isBelowListener;
}

/** Exits with the result that `canInterceptChildren` expects. */
export function runListenerTrial(): never {
  try {
    installFilter([[BPF.RETURN, VERDICT.ALLOW]]);
  } catch (error) {
    if (errnoOf(error) !== "EBUSY") throw error;
    process.exit(constants.errno.EBUSY);
  }
  process.exit(0);
}
