import { errorCode, retryWithin, SECOND } from "../../base/mod.ts";

/** Longer than any lease of `GapControl`. */
const LEASE_WAIT_MS = 5 * SECOND;

/** Repeats `open` while a lease on the file makes it fail. */
export function afterLease<T>(open: () => T): Promise<T> {
  return retryWithin(LEASE_WAIT_MS, () => Promise.resolve(open()), (error) => errorCode(error) === "EAGAIN");
}
