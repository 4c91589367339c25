import type { ByteReader, ByteWriter } from "../../../base/mod.ts";
import { readKey, readOneOf, writeCaller, writeKey, writeOneOf } from "./field_codec.ts";
import { CALLER_BYTES_MAX } from "../store_limits.ts";
import { ACCESSES, type Rule } from "../permissions.ts";

/**
 * Writes a rule: the prefix as a key, the caller prefixed by its length (u8), and the access as its index in `ACCESSES`
 * (u8).
 */
export function writeRule(writer: ByteWriter, { prefix, caller, access }: Rule): void {
  writeKey(writer, prefix);
  writeCaller(writer, caller);
  writeOneOf(writer, ACCESSES, access);
}

export function readRule(reader: ByteReader): Rule {
  const prefix = readKey(reader, "a prefix");
  const caller = reader.ascii(CALLER_BYTES_MAX, "the caller of a rule");
  return { prefix, caller, access: readOneOf(reader, ACCESSES, "the access of a rule") };
}
