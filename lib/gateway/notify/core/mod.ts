/**
 * The decisions of `cell notify`, without I/O.
 *
 * **One node sends** (`notify_core.ts`). The sender claims its role in every round. A node that receives no claim for
 * 30 s becomes a sender itself, and when two senders meet, one yields. A new sender waits 30 s before its first
 * message, so they meet in time. A node that returns finds the role taken. Each side of
 * a partition has a sender.
 *
 * **A message is the difference** (`problem_watch.ts`) between the lasting problems and those already reported to a
 * URL. A retry recomputes it, so no message is stale.
 *
 * **All nodes know what was reported** (`shared_state.ts`), so the next sender neither repeats a problem nor misses its
 * end. A message is repeated only if its response is lost, or if its sender is cut off before the next exchange.
 */
export { type Exchange, NotifyCore, type NotifyEnvironment, type Outcome, type Post, ROUND_MS } from "./notify_core.ts";
export { type FindingGroup, isBad, type Message } from "./problem_watch.ts";
export { type Destination, mergeStates, NO_STATE, type SharedState, type Told } from "./shared_state.ts";
