import { ByteReader, ByteWriter, CODES, MalformedError } from "../../../base/mod.ts";
import type { Answer, Result } from "../answer.ts";
import { keyValueOf } from "../key_entry.ts";
import { readEntry, writeEntry } from "./entry_codec.ts";
import { readFlag, readList, readOneOf, readText, writeFlag, writeList, writeOneOf } from "./field_codec.ts";
import { storedKey } from "../key.ts";
import { CHANGES_MAX, OPERATIONS_MAX } from "../store_limits.ts";

/**
 * An answer is its kind (u8), and then
 *
 *     transaction   0  flag: conditions held; revision u64, list of results
 *     lease         1  lease u64, time in milliseconds u64
 *     leases_ended  2  list of leases (u64 each), number of keys u64, revision u64
 *     session       3  session u64
 *     done          4
 *     refused       5  code u8 by its place in `CODES`, message in UTF-8 behind its length (u32)
 *
 * A result is its kind (u8), and then: put 0; delete 1, number of keys u64; range 2, number of keys u64, flag: more
 * keys; list of entries (entry_codec.ts).
 */
const KINDS = [
  "transaction",
  "lease",
  "leases_ended",
  "session",
  "done",
  "refused",
] as const satisfies readonly Answer["kind"][];
const RESULTS = ["put", "delete", "range"] as const satisfies readonly Result["kind"][];
const VERSION = 1;
const MESSAGE_BYTES_MAX = 65_536;
/** The decoder's limit on items, which is more than any page can have. */
const ITEMS_MAX = 1_000_000;

const encoder = new TextEncoder();

/** Encodes an answer, prefixed by the format version (u8). */
export function encodeAnswer(answer: Answer): Uint8Array {
  const writer = new ByteWriter();
  writeAnswer(writer.uint8(VERSION), answer);
  return writer.finish();
}

/** Reads what `encodeAnswer` wrote. Throws `MalformedError` at anything else. */
export function decodeAnswer(bytes: Uint8Array): Answer {
  const reader = new ByteReader(bytes);
  const version = reader.uint8("the version of an answer");
  if (version !== VERSION) throw new MalformedError(`an answer has version ${version}, expected ${VERSION}`);
  const answer = readAnswer(reader);
  reader.finish("an answer");
  return answer;
}

/** Writes an answer without a version byte, for use inside another versioned format. */
export function writeAnswer(writer: ByteWriter, answer: Answer): void {
  writeOneOf(writer, KINDS, answer.kind);
  switch (answer.kind) {
    case "transaction":
      writeFlag(writer, answer.succeeded);
      writer.uint53(answer.revision);
      return writeList(writer, answer.results, OPERATIONS_MAX, "results", (result) => writeResult(writer, result));
    case "lease":
      return void writer.uint53(answer.lease).uint53(answer.ttlMs);
    case "leases_ended":
      writeList(writer, answer.leases, CHANGES_MAX, "leases", (lease) => writer.uint53(lease));
      return void writer.uint53(answer.keys).uint53(answer.revision);
    case "session":
      return void writer.uint53(answer.session);
    case "done":
      return;
    case "refused":
      writeOneOf(writer, CODES, answer.code);
      return void writer.block(encoder.encode(answer.message));
  }
}

export function readAnswer(reader: ByteReader): Answer {
  const kind = readOneOf(reader, KINDS, "the kind of an answer");
  switch (kind) {
    case "transaction": {
      const succeeded = readFlag(reader, "whether the conditions held");
      const revision = reader.uint53("a revision");
      const results = readList(reader, OPERATIONS_MAX, "results", () => readResult(reader));
      return { kind, succeeded, revision, results };
    }
    case "lease":
      return { kind, lease: reader.uint53("a lease"), ttlMs: reader.uint53("the time of a lease") };
    case "leases_ended": {
      const leases = readList(reader, CHANGES_MAX, "leases", () => reader.uint53("a lease"));
      const keys = reader.uint53("a number of keys");
      return { kind, leases, keys, revision: reader.uint53("a revision") };
    }
    case "session":
      return { kind, session: reader.uint53("a session") };
    case "done":
      return { kind };
    case "refused": {
      const code = readOneOf(reader, CODES, "a code");
      return { kind, code, message: readText(reader, MESSAGE_BYTES_MAX, "a message") };
    }
  }
}

function writeResult(writer: ByteWriter, result: Result): void {
  writeOneOf(writer, RESULTS, result.kind);
  if (result.kind === "put") return;
  writer.uint53(result.count);
  if (result.kind === "delete") return;
  writeFlag(writer, result.hasMore);
  writeList(writer, result.items, ITEMS_MAX, "items", (item) => {
    writeEntry(writer, { ...item, key: storedKey(item.key) });
  });
}

function readResult(reader: ByteReader): Result {
  const kind = readOneOf(reader, RESULTS, "the kind of a result");
  if (kind === "put") return { kind };
  const count = reader.uint53("a number of keys");
  if (kind === "delete") return { kind, count };
  const hasMore = readFlag(reader, "whether there are more keys");
  return { kind, count, hasMore, items: readList(reader, ITEMS_MAX, "items", () => keyValueOf(readEntry(reader))) };
}
