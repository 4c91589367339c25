import { HELD_MESSAGES_MAX } from "./raft_limits.ts";
import type { Message } from "./raft_message.ts";
import type { PendingDiskWrites } from "./pending_disk_writes.ts";

interface Held {
  /** The sequence number of the disk write that must be durable before the message is sent. */
  readonly sequence: number;
  readonly message: Message;
}

/** Queues outgoing messages, and holds each back until the state that it depends on is durable. */
export class RaftOutbox {
  #ready: Message[] = [];
  #held: Held[] = [];

  constructor(private readonly writes: PendingDiskWrites) {}

  /** Sends a message as soon as the term and the vote of this member are durable: now, nearly always. */
  send(message: Message): void {
    this.#sendAfter(this.writes.ballotSequence, message);
  }

  /** Sends a message once all entries that this member has appended to its log so far are on disk. */
  sendWhenDurable(message: Message): void {
    const sequence = this.writes.latestSequence;
    const before = this.#held.at(-1);
    // Two acknowledgements to the same leader wait for the same write, so keep only the higher match index.
    if (before?.sequence === sequence && isExceeded(before.message, message)) this.#held.pop();
    this.#sendAfter(sequence, message);
  }

  /** Releases the messages whose write has become durable. */
  release(): void {
    if (this.#held.length === 0) return;
    const isHeld = ({ sequence }: Held) => !this.writes.isDurable(sequence);
    for (const held of this.#held) if (!isHeld(held)) this.#ready.push(held.message);
    this.#held = this.#held.filter(isHeld);
  }

  take(): Message[] {
    const ready = this.#ready;
    this.#ready = [];
    return ready;
  }

  #sendAfter(sequence: number, message: Message): void {
    if (this.writes.isDurable(sequence)) {
      this.#ready.push(message);
      return;
    }
    if (this.#held.length === HELD_MESSAGES_MAX) this.#held.shift();
    this.#held.push({ sequence, message });
  }
}

function isExceeded(before: Message, now: Message): boolean {
  return before.kind === "appended" && now.kind === "appended" && before.to === now.to && before.term === now.term &&
    before.matchIndex <= now.matchIndex;
}
