/**
 * The decisions of `cell notify`, without I/O.
 *
 * **One sender** (`notify_core.ts`). The sender claims its role in every round. A node that hears no claim for 30 s becomes a
 * sender itself, and of two senders that meet, one yields. A new sender watches for 30 s before its first message, so they
 * meet in time. An older node never claims, and a node that returns finds the role taken. Each side of a partition has a sender.
 *
 * **A message is a difference** (`problem_watch.ts`) between the problems that have lasted and those that a URL was told of.
 * A retry computes it anew, so no message is stale.
 *
 * **All nodes know what was told** (`shared_state.ts`), so the next sender neither repeats a problem nor forgets its end. A
 * message is repeated only if its answer is lost, or if its sender is cut off before the next exchange.
 */
export { type Exchange, NotifyCore, type NotifyEnvironment, type Outcome, type Post, ROUND_MS } from "./notify_core.ts";
export { isBad, type Message, type Problem } from "./problem_watch.ts";
export { type Destination, mergeStates, NO_STATE, type SharedState } from "./shared_state.ts";
