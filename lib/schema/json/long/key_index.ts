/** A table grows when it is fuller than this. */
const LOAD_MAX = 0.75;
const FIRST_SLOTS = 16;

/**
 * A number for each key, in a fifth of the memory of a Map: it keeps a hash of 64 bits and not the key. Its seed is random, so
 * two of a million keys collide in one of 36 million tables, whatever they are.
 */
export class KeyIndex {
  size = 0;
  readonly #seed = crypto.getRandomValues(new BigUint64Array(1))[0]!;
  #hashes = new BigUint64Array(FIRST_SLOTS);
  /** One more than each key's number; 0 in a free slot. */
  #numbers = new Uint32Array(FIRST_SLOTS);

  /** -1 for a key that was never set. */
  get(key: string): number {
    return this.#numbers[this.#slotOf(this.#hash(key))]! - 1;
  }

  set(key: string, number: number): void {
    if (this.#put(this.#hash(key), number + 1) && ++this.size > this.#numbers.length * LOAD_MAX) this.#grow();
  }

  /** The runtime hashes UTF-8, which has one replacement for all lone surrogates. */
  #hash(key: string): bigint {
    return Bun.hash.wyhash(key.isWellFormed() ? key : Buffer.from(key, "utf16le"), this.#seed);
  }

  /** Whether the key is new. */
  #put(hash: bigint, stored: number): boolean {
    const slot = this.#slotOf(hash);
    const isNew = this.#numbers[slot] === 0;
    this.#hashes[slot] = hash;
    this.#numbers[slot] = stored;
    return isNew;
  }

  #slotOf(hash: bigint): number {
    const mask = this.#numbers.length - 1;
    let slot = Number(BigInt.asUintN(30, hash)) & mask;
    while (this.#numbers[slot] !== 0 && this.#hashes[slot] !== hash) slot = slot + 1 & mask;
    return slot;
  }

  #grow(): void {
    const [hashes, numbers] = [this.#hashes, this.#numbers];
    this.#hashes = new BigUint64Array(2 * numbers.length);
    this.#numbers = new Uint32Array(2 * numbers.length);
    numbers.forEach((stored, slot) => stored !== 0 && this.#put(hashes[slot]!, stored));
  }
}
