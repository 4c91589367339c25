import { expect, test } from "bun:test";
import { ByteReader, ByteWriter } from "../../base/mod.ts";
import type { SizeRecord } from "./record_types.ts";
import { changedSizing } from "./service_record_edits.ts";
import { readSize, writeSize } from "./size_codec.ts";
import { SAMPLE_SIZE } from "./testing/sample_records.ts";

const NO_FACTS = { hasCopies: false, isOnePerNode: false, hasBeforeRelease: false, isStaged: false };

/** A size on trial with these conditions, as another node reads it. */
function received(where: string[], whereBefore: string[]): SizeRecord {
  const writer = new ByteWriter(256);
  const trial = { release: SAMPLE_SIZE.id, keep: 1, before: { ...SAMPLE_SIZE, where: whereBefore }, home: undefined };
  writeSize(writer, { ...SAMPLE_SIZE, where, trial });
  return readSize(new ByteReader(writer.finish()));
}

test.each([
  ["_data=1", "hasCopies"],
  ["_replicas!=many", "isOnePerNode"],
  ["_before=1", "hasBeforeRelease"],
  ["_stage=1", "isStaged"],
])("the condition %s is the field %s, also before a trial and after a change", (condition, field) => {
  const where = ["disk=ssd", condition, "_cron=1"];
  const facts = { ...NO_FACTS, where, [field]: true };
  expect(received(where, where)).toMatchObject({ ...facts, trial: { before: facts } });
  expect(received([], where)).toMatchObject({ ...NO_FACTS, trial: { before: facts } });
  expect(changedSizing(SAMPLE_SIZE, { where })).toMatchObject(facts);
  expect(changedSizing(received(where, []), { where: [] })).toMatchObject(NO_FACTS);
});
