import { SECOND, setBounded, TokenBucket } from "../../../base/mod.ts";
import { keyIdOf, SEAL_OVERHEAD_BYTES, type SealingKey } from "../encryption/mod.ts";
import { sealingKeyOf } from "./token_derived_key.ts";
import { encodeAnswer, QUESTION_BYTES, readQuestion } from "./seek_message.ts";

/**
 * The maximum number of join tokens against which a LAN search is checked. If there are more, the first ones are used.
 */
export const SEEK_TOKENS_MAX = 64;
/** The rate limit and burst size for answering LAN searches for the cluster. */
export const ANSWERS_PER_SECOND_MAX = 10;
export const ANSWERS_BURST_MAX = 20;
/**
 * The maximum number of answers to one LAN search request. A request arrives once per interface, and may be replayed.
 */
export const ANSWERS_PER_QUESTION_MAX = 3;
/** The interval between reloads of the tokens, so that a junk datagram costs only a cache lookup. */
export const KEYS_REFRESH_MS = 1 * SECOND;
/** The maximum number of LAN search requests whose answer count is remembered. */
export const QUESTIONS_KEPT_MAX = 256;

/** Supplies a `SeekResponder` with this node's current tokens and join addresses. */
export interface SeekKnowledge {
  /** Returns the `seekKeyOf` key of each token that is still valid. */
  seekKeys(): readonly Uint8Array[];
  /** Returns the HOST:PORT addresses at which machines can join. */
  addresses(): readonly string[];
}

/** Answers LAN searches for the cluster, but only from machines that have one of this node's join tokens. */
export class SeekResponder {
  /** The cached sealing keys, by seek key in hexadecimal. Deriving a key takes longer than decrypting a datagram. */
  #keys = new Map<string, SealingKey>();
  #refreshedAtMs = -Infinity;
  /** The number of answers sent, by challenge in hexadecimal, oldest first. */
  readonly #answered = new Map<string, number>();
  readonly #rate: TokenBucket;

  constructor(private readonly knowledge: SeekKnowledge, nowMs: number) {
    this.#rate = new TokenBucket(ANSWERS_PER_SECOND_MAX, ANSWERS_BURST_MAX, nowMs);
  }

  /** Returns the answer to send, or undefined unless the datagram is a question with a known token. */
  answer(datagram: Uint8Array, nowMs: number): Uint8Array | undefined {
    if (datagram.length !== QUESTION_BYTES + SEAL_OVERHEAD_BYTES) return undefined;
    this.#refreshKeys(nowMs);
    for (const key of this.#keys.values()) {
      if (key.id !== keyIdOf(datagram)) continue;
      const text = key.open(datagram);
      const challenge = text === undefined ? undefined : readQuestion(text);
      if (challenge === undefined || !this.#rate.take(nowMs) || !this.#countAnswer(challenge)) continue;
      return key.seal(encodeAnswer(challenge, this.knowledge.addresses()));
    }
    return undefined;
  }

  #refreshKeys(nowMs: number): void {
    if (nowMs - this.#refreshedAtMs < KEYS_REFRESH_MS) return;
    this.#refreshedAtMs = nowMs;
    const seekKeys = this.knowledge.seekKeys().slice(0, SEEK_TOKENS_MAX);
    this.#keys = new Map(seekKeys.map((seekKey) => {
      const name = Buffer.from(seekKey).toString("hex");
      return [name, this.#keys.get(name) ?? sealingKeyOf(seekKey)];
    }));
  }

  #countAnswer(challenge: Uint8Array): boolean {
    const name = Buffer.from(challenge).toString("hex");
    const count = (this.#answered.get(name) ?? 0) + 1;
    if (count > ANSWERS_PER_QUESTION_MAX) return false;
    setBounded(this.#answered, name, count, QUESTIONS_KEPT_MAX);
    return true;
  }
}
