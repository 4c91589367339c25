import { ByteReader, type ByteWriter, MalformedError } from "../../base/mod.ts";
import {
  type Ballot,
  type Base,
  COMMAND_BYTES_MAX,
  decodeConfiguration,
  encodeConfiguration,
  type Entry,
  type EntryKind,
  SNAPSHOT_ID_BYTES_MAX,
} from "../../raft/mod.ts";
import type { Checkpoint } from "./checkpoint.ts";

/**
 * One record of the log file. The last record of each kind applies.
 *
 *     synced       1  number of a log file u64, bytes u64: this much of that file is known to be on disk
 *     ballot       2  term u64, vote prefixed by its length (u8), empty for none
 *     base         3  position, configuration prefixed by its length (u32)
 *     entry        4  position, kind u8, data prefixed by its length (u32); replaces all entries from its index on
 *     checkpoint   5  id prefixed by its length (u8), index u64, bytes u64: the state machine was saved
 *     piece        6  id prefixed by its length (u8), bytes u64: this much of a snapshot was received
 *     installed    7  as checkpoint, then as base: it replaces the state machine, the log and its base
 *
 * Numbers are little-endian; a position is index and term (u64 each).
 */
export type LogRecord =
  | { readonly kind: "synced"; readonly file: number; readonly bytes: number }
  | { readonly kind: "ballot"; readonly ballot: Ballot }
  | { readonly kind: "base"; readonly base: Base }
  | { readonly kind: "entry"; readonly entry: Entry }
  | { readonly kind: "checkpoint"; readonly checkpoint: Checkpoint }
  | { readonly kind: "piece"; readonly id: string; readonly bytes: number }
  | { readonly kind: "installed"; readonly checkpoint: Checkpoint; readonly base: Base };

const KINDS = ["synced", "ballot", "base", "entry", "checkpoint", "piece", "installed"] as const;
const ENTRY_KINDS: readonly EntryKind[] = ["command", "noop", "configuration"];
const MEMBER_ID_BYTES_MAX = 255;
const CONFIGURATION_BYTES_MAX = 8_192;
const USUAL_BYTES = 32;

/** About how much space a record takes. */
export function sizeOfRecord(record: LogRecord): number {
  return USUAL_BYTES + (record.kind === "entry" ? record.entry.data.length : 0);
}

export function writeRecord(writer: ByteWriter, record: LogRecord): void {
  writer.uint8(KINDS.indexOf(record.kind) + 1);
  switch (record.kind) {
    case "synced":
      return void writer.uint53(record.file).uint53(record.bytes);
    case "ballot":
      return void writer.uint53(record.ballot.term).ascii(record.ballot.votedFor ?? "");
    case "base":
      return writeBase(writer, record.base);
    case "entry": {
      const { index, term, kind, data } = record.entry;
      return void writer.uint53(index).uint53(term).uint8(ENTRY_KINDS.indexOf(kind)).block(data);
    }
    case "checkpoint":
      return writeCheckpoint(writer, record.checkpoint);
    case "piece":
      return void writer.ascii(record.id).uint53(record.bytes);
    case "installed":
      writeCheckpoint(writer, record.checkpoint);
      return writeBase(writer, record.base);
  }
}

function writeBase(writer: ByteWriter, { index, term, configuration }: Base): void {
  writer.uint53(index).uint53(term).block(encodeConfiguration(configuration));
}

function writeCheckpoint(writer: ByteWriter, { id, index, bytes }: Checkpoint): void {
  writer.ascii(id).uint53(index).uint53(bytes);
}

/** Reads what `writeRecord` wrote, one after the other. Throws `MalformedError` at anything else. */
export function* readRecords(payload: Uint8Array): Generator<LogRecord> {
  const reader = new ByteReader(payload);
  while (reader.left > 0) {
    const code = reader.uint8("the kind of a record");
    const kind = KINDS[code - 1];
    if (kind === undefined) throw new MalformedError(`a record has kind ${code}, expected 1 to ${KINDS.length}`);
    yield readRecord(reader, kind);
  }
}

function readRecord(reader: ByteReader, kind: LogRecord["kind"]): LogRecord {
  switch (kind) {
    case "synced":
      return { kind, file: reader.uint53("a file's number"), bytes: reader.uint53("a length") };
    case "ballot": {
      const term = reader.uint53("the term");
      const votedFor = reader.ascii(MEMBER_ID_BYTES_MAX, "the vote");
      return { kind, ballot: { term, votedFor: votedFor === "" ? undefined : votedFor } };
    }
    case "base":
      return { kind, base: readBase(reader) };
    case "entry": {
      const index = reader.uint53("an index");
      const term = reader.uint53("a term");
      const entryKind = ENTRY_KINDS[reader.uint8("the kind of an entry")];
      if (entryKind === undefined) throw new MalformedError(`entry ${index} is of an unknown kind`);
      // A copy: a view would keep the whole file in memory.
      return {
        kind,
        entry: { index, term, kind: entryKind, data: reader.block(COMMAND_BYTES_MAX, "an entry").slice() },
      };
    }
    case "checkpoint":
      return { kind, checkpoint: readCheckpoint(reader) };
    case "piece":
      return { kind, id: reader.ascii(SNAPSHOT_ID_BYTES_MAX, "a snapshot"), bytes: reader.uint53("a length") };
    case "installed":
      return { kind, checkpoint: readCheckpoint(reader), base: readBase(reader) };
  }
}

function readBase(reader: ByteReader): Base {
  const position = { index: reader.uint53("an index"), term: reader.uint53("a term") };
  return { ...position, configuration: decodeConfiguration(reader.block(CONFIGURATION_BYTES_MAX, "the members")) };
}

function readCheckpoint(reader: ByteReader): Checkpoint {
  const id = reader.ascii(SNAPSHOT_ID_BYTES_MAX, "a checkpoint");
  return { id, index: reader.uint53("an index"), bytes: reader.uint53("a length") };
}
