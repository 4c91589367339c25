import { type Dictionary, encodeBencode } from "./bencode.ts";
import type { Binary } from "./binary_string.ts";
import type { Id } from "./xor_distance.ts";
import { type Fields, isInteger, stringAt } from "./krpc.ts";

/** The maximum size of an item's bencoded value (BEP 44). */
export const VALUE_BYTES_MAX = 1_000;
/** The maximum size of a salt (BEP 44). */
export const SALT_BYTES_MAX = 64;
/** The largest sequence number, limited by 64-bit integers. An item that has it can never be replaced. */
export const SEQ_MAX = 2n ** 63n - 1n;
const KEY_BYTES = 32;
const SIGNATURE_BYTES = 64;

/** The cryptographic functions that the DHT core needs. */
export interface Cryptography {
  sha1(bytes: Binary): Id;
  /** Verifies an Ed25519 signature. Returns false for an invalid key. */
  verify(publicKey: Binary, bytes: Binary, signature: Binary): boolean;
}

/** A value that is found by its hash. */
export interface ImmutableItem {
  /** The item's bencoded value. */
  readonly value: Binary;
  readonly key?: undefined;
}

/** A value that is found by its author's key and a salt. The higher `seq` wins. */
export interface MutableItem {
  /** The item's bencoded value. */
  readonly value: Binary;
  readonly key: Binary;
  readonly salt: Binary;
  readonly seq: number | bigint;
  readonly signature: Binary;
}

/** An item stored in the DHT (BEP 44). */
export type Item = ImmutableItem | MutableItem;

/** Returns the DHT key under which an item is stored. */
export function targetOf(item: Item, { sha1 }: Cryptography): Id {
  return sha1(item.key === undefined ? item.value : item.key + item.salt);
}

/** The salt to look for an item with. */
export function saltOf(item: Item): Binary | undefined {
  return item.key === undefined ? undefined : item.salt;
}

/** The sequence number after this one; undefined after the last. */
export function nextSeq(seq: number | bigint): number | bigint | undefined {
  return seq < Number.MAX_SAFE_INTEGER ? Number(seq) + 1 : seq < SEQ_MAX ? BigInt(seq) + 1n : undefined;
}

/** The bytes that the author of a mutable item signs. */
export function signedBytes({ salt, seq, value }: Pick<MutableItem, "salt" | "seq" | "value">): Binary {
  return `${salt === "" ? "" : `4:salt${salt.length}:${salt}`}3:seqi${seq}e1:v${value}`;
}

/** Whether the signature of an item is its author's. */
export function isSigned(item: MutableItem, { verify }: Cryptography): boolean {
  return verify(item.key, signedBytes(item), item.signature);
}

/** Reports whether two items with the same target have the same value and sequence number. */
export function isSameItem(one: Item, other: Item): boolean {
  return one.value === other.value && (one.key === undefined || (other.key !== undefined && one.seq === other.seq));
}

/** The item in a `put`, or in the answer to a `get`. Undefined if a field is missing or malformed. Nothing is verified. */
export function itemIn(fields: Dictionary, salt: Binary): Item | undefined {
  const found = fields.get("v");
  if (found === undefined) return undefined;
  const value = encodeBencode(found);
  if (!fields.has("k")) return { value };
  const key = stringAt(fields, "k", KEY_BYTES);
  const signature = stringAt(fields, "sig", SIGNATURE_BYTES);
  const seq = fields.get("seq");
  if (key === undefined || signature === undefined || !isInteger(seq) || seq < 0) return undefined;
  return { value, key, salt, seq, signature };
}

/** The fields that carry an item. The salt is not among them: only a `put` has it. */
export function itemFields(item: Item): Fields {
  const v = { encoded: item.value };
  return item.key === undefined ? { v } : { k: item.key, seq: item.seq, sig: item.signature, v };
}
