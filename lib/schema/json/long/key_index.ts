/** The maximum load factor of the hash table, above which it grows. */
const LOAD_MAX = 0.75;
const FIRST_SLOTS = 16;
/**
 * The layout of a hash table slot: the low and high halves of the key's hash, then the stored number plus 1, or 0 if
 * the slot is free.
 */
const LOW = 0;
const HIGH = 1;
const STORED = 2;
const SLOT_WORDS = 3;
/** The first value hashed for a numeric key. It separates numbers from strings, whose code units have only 16 bits. */
const NUMBER_TAG = 1 << 16;

const float = new Float64Array(1);
const unitsOfFloat = new Uint16Array(float.buffer);

/**
 * Maps keys to numbers in a fifth of the memory of a Map, and without garbage, by storing a 64-bit hash instead of the
 * key. With a million keys, about one table in 36 million has a collision. Each table has random multipliers.
 */
export class KeyIndex {
  size = 0;
  readonly #multipliers = crypto.getRandomValues(new Int32Array(2)).map((word) => word | 1);
  #slots = new Int32Array(FIRST_SLOTS * SLOT_WORDS);
  /** The hash of the last key. */
  #low = 0;
  #high = 0;

  /** Returns a key's number, or -1 if it was never set. */
  get(key: string): number {
    this.#hash(key);
    return this.#slots[this.#find(this.#low, this.#high) + STORED]! - 1;
  }

  /** Returns whether the key is new. */
  set(key: string | number, number: number): boolean {
    this.#hash(key);
    const isNew = this.#put(this.#low, this.#high, number + 1);
    if (isNew && ++this.size * SLOT_WORDS > this.#slots.length * LOAD_MAX) this.#grow();
    return isNew;
  }

  #hash(key: string | number): void {
    this.#low = 1;
    this.#high = 2;
    if (typeof key === "string") { for (let at = 0; at < key.length; at++) this.#mix(key.charCodeAt(at)); }
    else {
      // Treat -0 as 0, as a Set does.
      float[0] = key + 0;
      this.#mix(NUMBER_TAG);
      for (let at = 0; at < unitsOfFloat.length; at++) this.#mix(unitsOfFloat[at]!);
    }
    this.#mix(0);
  }

  /** Mixes a code unit into the hash. The step is invertible, so keys that differ in one unit never collide. */
  #mix(unit: number): void {
    const low = Math.imul(this.#low ^ unit, this.#multipliers[0]!);
    const high = Math.imul(this.#high + (low ^ low >>> 16) | 0, this.#multipliers[1]!);
    this.#high = high ^ high >>> 15;
    this.#low = low + this.#high | 0;
  }

  #put(low: number, high: number, stored: number): boolean {
    const slots = this.#slots;
    const at = this.#find(low, high);
    const isNew = slots[at + STORED] === 0;
    slots[at + LOW] = low;
    slots[at + HIGH] = high;
    slots[at + STORED] = stored;
    return isNew;
  }

  /** The offset of the slot that has this hash, or of the free one for it. */
  #find(low: number, high: number): number {
    const slots = this.#slots;
    let at = (high & slots.length / SLOT_WORDS - 1) * SLOT_WORDS;
    while (slots[at + STORED] !== 0 && (slots[at + LOW] !== low || slots[at + HIGH] !== high)) {
      at = (at + SLOT_WORDS) % slots.length;
    }
    return at;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += SLOT_WORDS) {
      if (old[at + STORED] !== 0) this.#put(old[at + LOW]!, old[at + HIGH]!, old[at + STORED]!);
    }
  }
}
