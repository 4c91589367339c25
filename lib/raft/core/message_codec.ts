import { ByteReader, ByteWriter, MalformedError } from "../../base/mod.ts";
import { decodeConfiguration, encodeConfiguration, MEMBER_ID_BYTES_MAX } from "../membership/mod.ts";
import type { Entry, EntryKind, Position } from "./log_entry.ts";
import { CHUNK_BYTES_MAX, COMMAND_BYTES_MAX, SNAPSHOT_ID_BYTES_MAX } from "./raft_limits.ts";
import type { Envelope, Message } from "./raft_message.ts";
import type { SnapshotChunk } from "./snapshot.ts";

/**
 * A message is the version of this form (u8), its kind (u8), sender and receiver (each behind its length, u8), term
 * (u64), and a body. Numbers are little-endian; a position is index and term (u64 each), a flag is 0 or 1 (u8).
 *
 *     vote_request       1  flags: pre-vote, transfer; last position
 *     vote_answer        2  flags: pre-vote, granted
 *     append             3  previous position, commit index u64, number of entries u32, and for each:
 *                           kind u8, term u64, data behind its length (u32)
 *     appended           4  match index u64
 *     append_refused     5  previous index u64, hint position
 *     heartbeat          6  round u64, commit index u64
 *     heartbeat_answer   7  round u64
 *     snapshot           8  id behind its length (u8), position, configuration behind its length (u32), offset u64,
 *                           flag: last piece; data behind its length (u32)
 *     snapshot_received  9  id behind its length (u8), offset u64
 *     take_over         10
 *     read_request      11  sequence u64
 *     read_answer       12  sequence u64, index u64
 *     outdated          13
 */
const KINDS = [
  "vote_request",
  "vote_answer",
  "append",
  "appended",
  "append_refused",
  "heartbeat",
  "heartbeat_answer",
  "snapshot",
  "snapshot_received",
  "take_over",
  "read_request",
  "read_answer",
  "outdated",
] as const satisfies readonly Message["kind"][];
const VERSION = 1;
const ENTRY_KINDS: readonly EntryKind[] = ["command", "noop", "configuration"];
const CONFIGURATION_BYTES_MAX = 8_192;
/** The initial buffer size for encoding a Raft message. Most messages without entries or snapshot data fit into it. */
const USUAL_BYTES = 256;
const ENTRY_HEADER_BYTES = 13;

/** Encodes a Raft message. */
export function encodeMessage(message: Message): Uint8Array {
  const writer = new ByteWriter(USUAL_BYTES + payloadBytesOf(message));
  writer.uint8(VERSION).uint8(KINDS.indexOf(message.kind) + 1).ascii(message.from).ascii(message.to).uint53(
    message.term,
  );
  writeBody(writer, message);
  return writer.finish();
}

function payloadBytesOf(message: Message): number {
  if (message.kind === "snapshot") return message.chunk.data.length + CONFIGURATION_BYTES_MAX;
  if (message.kind !== "append") return 0;
  return message.entries.reduce((sum, { data }) => sum + data.length + ENTRY_HEADER_BYTES, 0);
}

function writeBody(writer: ByteWriter, message: Message): void {
  switch (message.kind) {
    case "vote_request":
      writeFlag(writer, message.isPreVote);
      writeFlag(writer, message.isTransfer);
      return writePosition(writer, message.last);
    case "vote_answer":
      writeFlag(writer, message.isPreVote);
      return writeFlag(writer, message.isGranted);
    case "append":
      writePosition(writer, message.previous);
      writer.uint53(message.commitIndex).uint32(message.entries.length);
      for (const { kind, term, data } of message.entries) {
        writer.uint8(ENTRY_KINDS.indexOf(kind)).uint53(term).block(data);
      }
      return;
    case "append_refused":
      writer.uint53(message.previousIndex);
      return writePosition(writer, message.hint);
    case "snapshot":
      return writeChunk(writer, message.chunk);
    case "appended":
      return void writer.uint53(message.matchIndex);
    case "heartbeat":
      return void writer.uint53(message.round).uint53(message.commitIndex);
    case "heartbeat_answer":
      return void writer.uint53(message.round);
    case "snapshot_received":
      return void writer.ascii(message.id).uint53(message.offset);
    case "read_request":
      return void writer.uint53(message.sequence);
    case "read_answer":
      return void writer.uint53(message.sequence).uint53(message.index);
  }
}

function writeChunk(writer: ByteWriter, { snapshot, offset, data, isLast }: SnapshotChunk): void {
  writer.ascii(snapshot.id);
  writePosition(writer, snapshot);
  writer.block(encodeConfiguration(snapshot.configuration)).uint53(offset);
  writeFlag(writer, isLast);
  writer.block(data);
}

function writePosition(writer: ByteWriter, { index, term }: Position): void {
  writer.uint53(index).uint53(term);
}

function writeFlag(writer: ByteWriter, flag: boolean): void {
  writer.uint8(flag ? 1 : 0);
}

/** Reads what `encodeMessage` wrote; data are views of `bytes`. Throws `MalformedError` at anything else. */
export function decodeMessage(bytes: Uint8Array): Message {
  const reader = new ByteReader(bytes);
  const version = reader.uint8("the version of a message");
  if (version !== VERSION) throw new MalformedError(`a message has version ${version}, expected ${VERSION}`);
  const code = reader.uint8("the kind of a message");
  const kind = KINDS[code - 1];
  if (kind === undefined) throw new MalformedError(`a message has kind ${code}, expected 1 to ${KINDS.length}`);
  const from = reader.ascii(MEMBER_ID_BYTES_MAX, "the sender");
  const to = reader.ascii(MEMBER_ID_BYTES_MAX, "the receiver");
  const message = readBody(reader, kind, { from, to, term: reader.uint53("the term") });
  reader.finish(`a message of kind ${kind}`);
  return message;
}

function readBody(reader: ByteReader, kind: Message["kind"], envelope: Envelope): Message {
  switch (kind) {
    case "vote_request": {
      const flags = { isPreVote: readFlag(reader), isTransfer: readFlag(reader) };
      return { kind, ...envelope, ...flags, last: readPosition(reader) };
    }
    case "vote_answer":
      return { kind, ...envelope, isPreVote: readFlag(reader), isGranted: readFlag(reader) };
    case "append": {
      const previous = readPosition(reader);
      const commitIndex = reader.uint53("the commit index");
      return { kind, ...envelope, previous, commitIndex, entries: readEntries(reader, previous, envelope.term) };
    }
    case "appended":
      return { kind, ...envelope, matchIndex: reader.uint53("the match index") };
    case "append_refused":
      return { kind, ...envelope, previousIndex: reader.uint53("the previous index"), hint: readPosition(reader) };
    case "heartbeat":
      return { kind, ...envelope, round: reader.uint53("the round"), commitIndex: reader.uint53("the commit index") };
    case "heartbeat_answer":
      return { kind, ...envelope, round: reader.uint53("the round") };
    case "snapshot":
      return { kind, ...envelope, chunk: readChunk(reader) };
    case "snapshot_received": {
      const id = reader.ascii(SNAPSHOT_ID_BYTES_MAX, "the snapshot");
      return { kind, ...envelope, id, offset: reader.uint53("the offset") };
    }
    case "read_request":
      return { kind, ...envelope, sequence: reader.uint53("the sequence") };
    case "read_answer":
      return { kind, ...envelope, sequence: reader.uint53("the sequence"), index: reader.uint53("the index") };
    case "take_over":
    case "outdated":
      return { kind, ...envelope };
  }
}

/** Reads an append's entries, and checks that their terms never decrease or exceed `termMax`. */
function readEntries(reader: ByteReader, previous: Position, termMax: number): Entry[] {
  const count = reader.uint32("the number of entries");
  const entries: Entry[] = [];
  let termMin = previous.term;
  for (let index = previous.index + 1; index <= previous.index + count; index++) {
    const code = reader.uint8("the kind of an entry");
    const kind = ENTRY_KINDS[code];
    if (kind === undefined) throw new MalformedError(`entry ${index} has kind ${code}, expected 0 to 2`);
    const term = reader.uint53("the term of an entry");
    if (term < termMin || term > termMax) {
      throw new MalformedError(`entry ${index} has term ${term}, expected ${termMin} to ${termMax}`);
    }
    termMin = term;
    const data = reader.block(COMMAND_BYTES_MAX, "an entry");
    if (kind === "configuration") decodeConfiguration(data);
    entries.push({ index, term, kind, data });
  }
  return entries;
}

function readChunk(reader: ByteReader): SnapshotChunk {
  const id = reader.ascii(SNAPSHOT_ID_BYTES_MAX, "the snapshot");
  const position = readPosition(reader);
  const configuration = decodeConfiguration(reader.block(CONFIGURATION_BYTES_MAX, "the configuration"));
  const offset = reader.uint53("the offset");
  const isLast = readFlag(reader);
  const data = reader.block(CHUNK_BYTES_MAX, "the piece");
  return { snapshot: { id, ...position, configuration }, offset, isLast, data };
}

function readPosition(reader: ByteReader): Position {
  return { index: reader.uint53("an index"), term: reader.uint53("a term") };
}

function readFlag(reader: ByteReader): boolean {
  const value = reader.uint8("a flag");
  if (value > 1) throw new MalformedError(`a flag is ${value}, expected 0 or 1`);
  return value === 1;
}
