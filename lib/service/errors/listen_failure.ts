import { errorCode } from "../../base/mod.ts";

/** Another process has the address, this user may not have it, or this machine has no such address. */
const CODES: ReadonlySet<string | undefined> = new Set(["EADDRINUSE", "EACCES", "EADDRNOTAVAIL"]);
/** Files and outgoing connections fail with the same codes. */
const SYSTEM_CALLS: ReadonlySet<unknown> = new Set(["listen", "bind"]);
/** Causes of causes that are looked at: an error may be its own cause. */
const CAUSES_MAX = 4;

/**
 * Why a server could not listen, if an error or what has caused it says so: EADDRINUSE, EACCES or EADDRNOTAVAIL. Undefined
 * for every other error.
 */
export function listenFailureOf(error: unknown): string | undefined {
  try {
    for (let cause = error, depth = 0; cause instanceof Error && depth <= CAUSES_MAX; cause = cause.cause, depth++) {
      const code = errorCode(cause);
      if (CODES.has(code) && SYSTEM_CALLS.has((cause as { syscall?: unknown }).syscall)) return code;
    }
  } catch {
    // User code may throw what cannot be looked at.
  }
  return undefined;
}
