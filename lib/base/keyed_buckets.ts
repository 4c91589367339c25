import { TokenBucket } from "./token_bucket.ts";

/** A token bucket for each of at most `keysMax` keys. The key that was used least recently is forgotten, unless `isPinned`. */
export class KeyedBuckets {
  readonly #buckets = new Map<string, TokenBucket>();

  constructor(
    private readonly perSecond: number,
    private readonly burst: number,
    private readonly keysMax: number,
    private readonly isPinned: (key: string) => boolean = () => false,
  ) {}

  get size(): number {
    return this.#buckets.size;
  }

  /** The bucket of a key. A new one is full. */
  of(key: string, nowMs: number): TokenBucket {
    const bucket = this.#buckets.get(key) ?? new TokenBucket(this.perSecond, this.burst, nowMs);
    this.forget(key);
    if (this.size >= this.keysMax) this.#buckets.delete(this.#buckets.keys().find((old) => !this.isPinned(old))!);
    this.#buckets.set(key, bucket);
    return bucket;
  }

  forget(key: string): void {
    this.#buckets.delete(key);
  }
}
