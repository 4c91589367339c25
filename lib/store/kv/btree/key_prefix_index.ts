/** So many bytes of a key make a number that is exact. */
const CODE_BYTES = 6;

/**
 * Finds the place of a key among a node's lows. Strings are spread over the memory, and a search that looks at a dozen
 * of them mostly waits for it. So each low has a number beside those of the others: its first bytes behind what all lows
 * have in common. Only where numbers are equal the strings are compared.
 */
export class KeyPrefixIndex {
  readonly #prefix: string;
  readonly #codes: readonly number[];

  /** The first low is never looked at. Its place is that of all keys before the second one. */
  constructor(private readonly lows: readonly string[]) {
    const first = lows[1] ?? "";
    const last = lows.at(-1)!;
    let length = 0;
    while (length < first.length && first.charCodeAt(length) === last.charCodeAt(length)) length++;
    this.#prefix = first.slice(0, length);
    this.#codes = lows.map((low) => codeOf(low, length));
  }

  /** The last low that is not behind a key. */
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

/** The bytes of a key from a place on; those that it does not have count as 0. */
function codeOf(key: string, from: number): number {
  let code = 0;
  for (let at = from; at < from + CODE_BYTES; at++) code = code * 256 + (at < key.length ? key.charCodeAt(at) : 0);
  return code;
}
