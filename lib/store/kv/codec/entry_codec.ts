import type { ByteReader, ByteWriter } from "../../../base/mod.ts";
import type { Entry } from "../key_entry.ts";
import { readFlag, readKey, writeFlag, writeStoredKey } from "./field_codec.ts";
import { storedKey } from "../key.ts";
import { VALUE_BYTES_MAX } from "../store_limits.ts";

/**
 * Writes an entry: its key; create revision, mod revision, version and lease (u64 each); the `isText` flag; and the
 * value prefixed by its length (u32).
 */
export function writeEntry(writer: ByteWriter, entry: Entry): void {
  writeStoredKey(writer, entry.key);
  writer.uint53(entry.createRevision).uint53(entry.modRevision).uint53(entry.version).uint53(entry.lease);
  writeFlag(writer, entry.isText);
  writer.block(entry.value);
}

/** Reads what `writeEntry` wrote; the value is a copy. */
export function readEntry(reader: ByteReader): Entry {
  const key = storedKey(readKey(reader, "a key"));
  const createRevision = reader.uint53("a create revision");
  const modRevision = reader.uint53("a mod revision");
  const version = reader.uint53("the version of a key");
  const lease = reader.uint53("a lease");
  const isText = readFlag(reader, "whether a value is text");
  const value = reader.blockCopy(VALUE_BYTES_MAX, "a value");
  return { key, value, isText, createRevision, modRevision, version, lease };
}
