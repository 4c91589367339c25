import { errorCode } from "../../base/mod.ts";

/** The codes of a failed listen: the address is in use, forbidden, or not this machine's. */
const CODES: ReadonlySet<string | undefined> = new Set(["EADDRINUSE", "EACCES", "EADDRNOTAVAIL"]);
/** The system calls of a failed listen. Files and outgoing connections can fail with the same codes. */
const SYSTEM_CALLS: ReadonlySet<unknown> = new Set(["listen", "bind"]);
/** The maximum depth of causes searched, since causes may form a cycle. */
const CAUSES_MAX = 4;

/**
 * Returns EADDRINUSE, EACCES or EADDRNOTAVAIL if an error or one of its causes is a failed listen; otherwise undefined.
 */
export function listenFailureOf(error: unknown): string | undefined {
  try {
    for (let cause = error, depth = 0; cause instanceof Error && depth <= CAUSES_MAX; cause = cause.cause, depth++) {
      const code = errorCode(cause);
      if (CODES.has(code) && SYSTEM_CALLS.has((cause as { syscall?: unknown }).syscall)) return code;
    }
  } catch {
    // Ignore an error whose getters throw when they are read. User code may throw any value.
  }
  return undefined;
}
