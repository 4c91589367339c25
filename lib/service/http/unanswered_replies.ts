import type { Reply } from "./reply.ts";

const PRUNE_AT_MIN = 64;

/**
 * Tracks the HTTP requests whose response has not started. Answered ones are removed in batches, so that a request
 * costs only a `push`.
 */
export class UnansweredReplies {
  #replies: Reply[] = [];
  #pruneAt = PRUNE_AT_MIN;

  add(reply: Reply): void {
    if (this.#replies.push(reply) >= this.#pruneAt) this.#prune();
  }

  hasAny(): boolean {
    this.#prune();
    return this.#replies.length > 0;
  }

  #prune(): void {
    this.#replies = this.#replies.filter(({ status, isOver }) => status === undefined && !isOver);
    this.#pruneAt = 2 * this.#replies.length + PRUNE_AT_MIN;
  }
}
