import { ByteWriter, KIB } from "../../../base/mod.ts";
import { writeAnswer } from "../codec/answer_codec.ts";
import { BLOCK_HEADER_BYTES, checksumOf, FORM, GIVEN, RECORDS } from "./checkpoint_block.ts";
import { writeEntry } from "../codec/entry_codec.ts";
import { writeCaller, writeOneOf, writeStoredKey } from "../codec/field_codec.ts";
import type { Change } from "../change_history.ts";
import { PIECE_BYTES_MAX } from "../store_limits.ts";
import { writeRule } from "../codec/permission_rule_codec.ts";
import type { HeldState } from "../state.ts";

/** The target size of a block. A block ends with the record that reaches this size. */
const BLOCK_BYTES = 256 * KIB;

/** A state as a checkpoint, in pieces of PIECE_BYTES_MAX at most. */
export function* checkpointOf(state: HeldState): Generator<Uint8Array, void, void> {
  yield FORM;
  const writer = new ByteWriter(BLOCK_BYTES + 64 * KIB);
  writer.length = BLOCK_HEADER_BYTES;
  for (const _ of records(state, writer)) {
    if (writer.length >= BLOCK_BYTES) yield* finishBlock(writer);
  }
  yield* finishBlock(writer);
}

function* finishBlock(writer: ByteWriter): Generator<Uint8Array, void, void> {
  const block = writer.written().slice();
  const view = new DataView(block.buffer);
  view.setUint32(0, block.length - BLOCK_HEADER_BYTES, true);
  view.setUint32(4, checksumOf(block.subarray(BLOCK_HEADER_BYTES)), true);
  for (let at = 0; at < block.length; at += PIECE_BYTES_MAX) yield block.subarray(at, at + PIECE_BYTES_MAX);
  writer.reset();
  writer.length = BLOCK_HEADER_BYTES;
}

/** Writes the state's records to `writer`, yielding after each. */
function* records(state: HeldState, writer: ByteWriter): Generator<void, void, void> {
  let count = 0;
  const begin = (kind: typeof RECORDS[number]) => {
    count++;
    writeOneOf(writer, RECORDS, kind);
  };
  begin("head");
  const { bytesMax, historyChangesMax, historyBytesMax } = state.settings;
  writer.uint53(state.index).uint53(state.revision).uint53(state.firstRevision);
  yield void writer.uint53(bytesMax).uint53(historyChangesMax).uint53(historyBytesMax);
  for (const rule of state.rules) {
    begin("rule");
    yield writeRule(writer, rule);
  }
  for (const { id, ttlMs, owner } of state.leases.items()) {
    begin("lease");
    yield writeCaller(writer.uint53(id).uint53(ttlMs), owner);
  }
  for (const entry of state.entries.items()) {
    begin("entry");
    yield writeEntry(writer, entry);
  }
  for (const change of state.changes) {
    begin("change");
    yield writeChange(writer, state, change);
  }
  for (const { id, caller, lease, firstOpen, answers } of state.sessions) {
    begin("session");
    writeCaller(writer.uint53(id), caller);
    yield void writer.uint53(lease).uint53(firstOpen);
    for (const { number, answer } of answers) {
      begin("answer");
      yield writeAnswer(writer.uint53(number), answer);
    }
  }
  begin("end");
  yield void writer.uint53(count - 1);
}

function writeChange(writer: ByteWriter, state: HeldState, { revision, key, entry, previous }: Change): void {
  writeStoredKey(writer.uint53(revision), key);
  // Comparing revisions is enough to tell whether this is the key's current entry, because one revision changes a key
  // at most once.
  const isCurrent = entry !== undefined && state.entries.get(key)?.modRevision === entry.modRevision;
  writeOneOf(writer, GIVEN, entry === undefined ? "none" : isCurrent ? "known" : "written");
  if (entry !== undefined && !isCurrent) writeEntry(writer, entry);
  const isInHistory = previous !== undefined && previous.modRevision >= state.firstRevision;
  writeOneOf(writer, GIVEN, previous === undefined ? "none" : isInHistory ? "known" : "written");
  if (previous !== undefined && !isInHistory) writeEntry(writer, previous);
}
