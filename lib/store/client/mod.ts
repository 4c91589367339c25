/**
 * The client of the replicated store (`lib/store`), for the commands `cell kv`, `cell lock` and `cell consensus`, and
 * for the agent's leases and records. The store answers calls like any service. The client hides the failure of a
 * member, because a shell sees only one exit code.
 *
 * **A write is applied exactly once** (`StoreClient`). If the called member dies, the client cannot know whether the
 * write was forwarded. So the client opens a session before its first write, and numbers its requests. It repeats an
 * unanswered request on another member, and the store returns the original answer. The session costs one extra round
 * trip. A condition on the key's revision was rejected as an alternative: if it fails on a retry, the client cannot
 * tell its own write from another client's. An implicit session with a client-chosen id, which would save the round
 * trip, was rejected too. The store evicts the oldest session when there are too many, and a write retried after that
 * would look like the start of a new session and be applied twice.
 *
 * **A hanging member is bypassed** (`FallbackMembers`). A service's client sends its calls to the nearest instance, and
 * a frozen process looks like a slow one. So after half a second without an answer, the store's client asks two other
 * members, and stays with the member that answers.
 *
 * **A watch has no gaps** (store_watch.ts). It tracks the last revision that it delivered, and resumes from there on
 * another member. A revision may have several changes, so the watch also counts how many of them it has delivered.
 *
 * **Counters** (counter_transaction.ts). The store has no arithmetic. A client reads the number, and writes the sum on
 * condition that the key is unchanged; otherwise it retries.
 *
 * **The agent's records** (`JsonRecords`), of data owners and of schedules, change by compare-and-swap. They need no
 * session: a repeated swap fails its condition, and the agent then reads the record again.
 *
 * **A lease is given up early** (`RenewingLease`). Its owner may rely on four fifths of the TTL, counted from its last
 * successful request. After three fifths without a renewal, the owner is signalled to stop, which leaves it one fifth
 * to do so.
 */
export { AGENT_KEY_PREFIX } from "../../base/mod.ts";
export { connectAsAgent, connectAsCommand, STORE } from "./agent_connection.ts";
export { type CountingOperation, runCounterTransaction } from "./counter_transaction.ts";
export { deletePrefix } from "./delete_prefix.ts";
export { JsonRecords } from "./json_records.ts";
export { hasMajorityWithout } from "./majority.ts";
export { restoreSnapshot, saveSnapshot } from "./snapshot_file.ts";
export { isSilence, STORE_TIMEOUT_MS, StoreClient } from "./store_client.ts";
export type { RenewingLease } from "./renewing_lease.ts";
export { type HeldLock, takeLock } from "./store_lock.ts";
export { watchKeys } from "./store_watch.ts";
export type * from "../role_api.ts";
