/** The number of key bytes that fit exactly into a JavaScript number. */
const CODE_BYTES = 6;

/**
 * Speeds up the search among a branch's separator keys (`lows`). Comparing strings causes cache misses, so each
 * separator also has a number in one array: its first bytes after the prefix that all separators share. Strings are
 * compared only when the numbers are equal.
 */
export class KeyPrefixIndex {
  readonly #prefix: string;
  readonly #codes: readonly number[];

  /** `lows[0]` is never compared: index 0 covers all keys before `lows[1]`. */
  constructor(private readonly lows: readonly string[]) {
    const first = lows[1] ?? "";
    const last = lows.at(-1)!;
    let length = 0;
    while (length < first.length && first.charCodeAt(length) === last.charCodeAt(length)) length++;
    this.#prefix = first.slice(0, length);
    this.#codes = lows.map((low) => codeOf(low, length));
  }

  /** Returns the index of the last separator that is less than or equal to `key`. */
  indexOf(key: string): number {
    const lows = this.lows;
    const codes = this.#codes;
    const prefix = this.#prefix;
    for (let at = 0; at < prefix.length; at++) {
      if (key.charCodeAt(at) !== prefix.charCodeAt(at)) return key < prefix ? 0 : lows.length - 1;
    }
    const code = codeOf(key, prefix.length);
    let first = 1;
    let end = lows.length;
    while (first < end) {
      const middle = (first + end) >> 1;
      const low = codes[middle]!;
      if (low < code || (low === code && lows[middle]! <= key)) first = middle + 1;
      else end = middle;
    }
    return first - 1;
  }
}

/** Returns `CODE_BYTES` bytes of `key`, starting at `from`, as a number. Missing bytes count as 0. */
function codeOf(key: string, from: number): number {
  let code = 0;
  for (let at = from; at < from + CODE_BYTES; at++) code = code * 256 + (at < key.length ? key.charCodeAt(at) : 0);
  return code;
}
