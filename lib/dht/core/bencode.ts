import type { Binary } from "./binary_string.ts";

/** A value that bencoding (BEP 3) can represent. An integer is a bigint only if a number cannot hold it. */
export type Bencode = Binary | number | bigint | Bencode[] | Dictionary;

/** A bencoded dictionary. It is a `Map` and not an object, because an untrusted sender chooses the keys. */
export type Dictionary = Map<Binary, Bencode>;

/** The maximum nesting depth of lists and dictionaries. */
export const DEPTH_MAX = 32;
/** Integers have 64 bits, as in other implementations. */
const INTEGER_END = 2n ** 63n;
const INTEGER = /^(?:0|-?[1-9][0-9]{0,18})$/;

const ZERO = 0x30;
const NINE = 0x39;
const COLON = 0x3a;
const D = 0x64;
const E = 0x65;
const I = 0x69;
const L = 0x6c;

/** Returns the canonical bencoding of a value. */
export function encodeBencode(value: Bencode): Binary {
  if (typeof value === "string") return `${value.length}:${value}`;
  if (typeof value !== "object") return `i${value}e`;
  if (Array.isArray(value)) return `l${value.map(encodeBencode).join("")}e`;
  return `d${[...value.keys()].sort().map((key) => encodeBencode(key) + encodeBencode(value.get(key)!)).join("")}e`;
}

/**
 * Decodes exactly one value; undefined unless `text` is its canonical encoding. Only the outermost `unsortedDepth`
 * levels may have unsorted keys: some clients send such messages, but a signed value must re-encode to the bytes that
 * were signed.
 */
export function decodeBencode(text: Binary, unsortedDepth = 0): Bencode | undefined {
  const reader = new Reader(text, unsortedDepth);
  const value = reader.value(0);
  return reader.at === text.length ? value : undefined;
}

class Reader {
  at = 0;

  constructor(private readonly text: Binary, private readonly unsortedDepth: number) {}

  value(depth: number): Bencode | undefined {
    const kind = this.text.charCodeAt(this.at);
    if (kind === I) return this.#integer();
    if (kind !== L && kind !== D) return this.#string();
    if (depth === DEPTH_MAX) return undefined;
    this.at++;
    return kind === L ? this.#list(depth) : this.#dictionary(depth);
  }

  #string(): Binary | undefined {
    const { text, at: start } = this;
    let at = start;
    let length = 0;
    for (let digit = text.charCodeAt(at); digit >= ZERO && digit <= NINE; digit = text.charCodeAt(++at)) {
      length = length * 10 + digit - ZERO;
    }
    const isCanonical = at === start + 1 || (at > start && text.charCodeAt(start) !== ZERO);
    if (!isCanonical || text.charCodeAt(at) !== COLON || at + 1 + length > text.length) return undefined;
    this.at = at + 1 + length;
    return text.slice(at + 1, this.at);
  }

  #integer(): number | bigint | undefined {
    const end = this.text.indexOf("e", this.at);
    const digits = this.text.slice(this.at + 1, end);
    if (end === -1 || !INTEGER.test(digits)) return undefined;
    this.at = end + 1;
    if (Number.isSafeInteger(Number(digits))) return Number(digits);
    const large = BigInt(digits);
    return large >= -INTEGER_END && large < INTEGER_END ? large : undefined;
  }

  #list(depth: number): Bencode[] | undefined {
    const list: Bencode[] = [];
    while (!this.#takeEnd()) {
      const value = this.value(depth + 1);
      if (value === undefined) return undefined;
      list.push(value);
    }
    return list;
  }

  #dictionary(depth: number): Dictionary | undefined {
    const dictionary: Dictionary = new Map();
    let last: Binary | undefined;
    while (!this.#takeEnd()) {
      const key = this.#string();
      if (key === undefined) return undefined;
      const isMisplaced = depth < this.unsortedDepth ? dictionary.has(key) : last !== undefined && key <= last;
      const value = isMisplaced ? undefined : this.value(depth + 1);
      if (value === undefined) return undefined;
      dictionary.set(key, value);
      last = key;
    }
    return dictionary;
  }

  #takeEnd(): boolean {
    if (this.text.charCodeAt(this.at) !== E) return false;
    this.at++;
    return true;
  }
}
