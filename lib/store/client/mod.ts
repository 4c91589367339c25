/**
 * The client of the replicated store (`lib/store`), for the commands `cell kv`, `cell lock` and `cell consensus`.
 * The store answers calls like any service. The client hides the failure of a member, because a shell sees only one exit
 * code.
 *
 * **A write happens once** (`StoreClient`). When the member that was called dies, nobody knows whether it has passed
 * the write on. So a client opens a session with its first write and numbers its requests. It repeats a request that
 * was not answered on another member, and the store gives the first answer again. That is one round trip more than the
 * write alone. Turned down: a condition on the key's revision instead of a session. When it does not hold after a
 * repetition, the client's own write may have changed the key, and another client's write looks the same. Turned down
 * as well: a session that begins with the first write, under a number that the client has chosen, which would save that
 * round trip. The store ends the oldest session when there are too many. A write that is repeated after that must be
 * refused, but it would look like the first one of a new session, and be done twice.
 *
 * **A member that hangs is left alone** (`FallbackMembers`). A service's client gives its calls to the nearest instance, and a
 * frozen process looks like a slow one. So after half a second of silence the store's client asks two other members, and
 * stays with the one that answers.
 *
 * **A watch has no gaps** (store_watch.ts). It knows the revision that it has come to, and goes on from there on another
 * member. One revision may have several changes, so it also counts those that it has given of the last one.
 *
 * **Counters** (counter_transaction.ts). The store knows no arithmetic. A client reads the number, and writes the sum
 * if nobody has changed the key meanwhile, else it begins anew.
 *
 * **A lease is given up early** (`RenewingLease`). Its holder may rely on four fifths of the time since it last asked. After
 * three fifths without an answer it is told to stop, so that it has the rest to do so.
 */
export { type CountingOperation, runCounterTransaction } from "./counter_transaction.ts";
export { deletePrefix } from "./delete_prefix.ts";
export { restoreSnapshot, saveSnapshot } from "./snapshot_file.ts";
export { isSilence, STORE_TIMEOUT_MS, StoreClient } from "./store_client.ts";
export { type HeldLock, takeLock } from "./store_lock.ts";
export { watchKeys } from "./store_watch.ts";
export type * from "../role_api.ts";
