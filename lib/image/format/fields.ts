/** Reads untrusted JSON. An absent field and `null` both count as empty, as they do for the Go programs that write images. */
import { CellError, jsonText, shortened, tolerating } from "../../base/mod.ts";
import { type Descriptor, isDigest } from "./digest.ts";
import { DOCUMENT_DEPTH_MAX } from "./limits.ts";

const QUOTED_LENGTH_MAX = 200;

/** A JSON object. */
export type Fields = Readonly<Record<string, unknown>>;

/** The error for an image that is malformed or exceeds a limit. */
export function invalidImage(why: string): CellError {
  return new CellError("INVALID_ARGUMENT", why);
}

/** An untrusted value as JSON that is short and safe for a terminal. */
export function quoted(value: unknown): string {
  return shortened(jsonText(value ?? null), QUOTED_LENGTH_MAX);
}

/** Parses JSON. Like the functions below, it throws INVALID_ARGUMENT with `name` in the message. */
export function parseDocument(bytes: Uint8Array, name: string): unknown {
  const value: unknown = tolerating(SyntaxError, () => JSON.parse(new TextDecoder().decode(bytes)));
  if (value === undefined) throw invalidImage(`${name} is not JSON`);
  if (isDeeperThan(DOCUMENT_DEPTH_MAX, value)) throw invalidImage(`${name} has more than ${DOCUMENT_DEPTH_MAX} levels`);
  return value;
}

function isDeeperThan(levels: number, value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  return levels === 0 || Object.values(value).some((inner) => isDeeperThan(levels - 1, inner));
}

/** A value as an object. */
export function fieldsOf(value: unknown, name: string): Fields {
  const fields = value ?? {};
  if (typeof fields !== "object" || Array.isArray(fields)) throw unexpected(name, "an object", value);
  return fields as Fields;
}

/** A value as a list. */
export function itemsOf(value: unknown, name: string): readonly unknown[] {
  const items = value ?? [];
  if (!Array.isArray(items)) throw unexpected(name, "a list", value);
  return items;
}

/** A value as a text without NUL, which would end an argument or a path early. */
export function textOf(value: unknown, name: string): string {
  const text = value ?? "";
  if (typeof text !== "string" || text.includes("\0")) throw unexpected(name, "a text", value);
  return text;
}

/** The digest and the size in an object. */
export function descriptorIn({ digest, size }: Fields, name: string): Descriptor {
  if (!isDigest(digest)) throw unexpected(name, "a sha256 digest", digest);
  if (typeof size !== "number" || !Number.isSafeInteger(size) || size < 0) throw unexpected(name, "a size", size);
  return { digest, size };
}

function unexpected(name: string, expected: string, found: unknown): CellError {
  return invalidImage(`${name}: expected ${expected}, found ${quoted(found)}`);
}
