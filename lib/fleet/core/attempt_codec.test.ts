import { expect, test } from "bun:test";
import { ByteReader, ByteWriter } from "../../base/mod.ts";
import { readAttempt, writeAttempt } from "./attempt_codec.ts";
import { type Attempt, HOOK_OWED } from "./record_types.ts";

const ID = "0202020202020202";
const STARTING: Attempt = { state: "starting", release: ID, reason: "" };
const FAILURE = "before_release has failed: exit code 1";

test.each<[string, number, string, Attempt]>([
  ["", 1, ID, STARTING],
  ["before_release runs", 1, ID, { ...STARTING, hook: "due" }],
  ["it waits for before_release on another node", 1, ID, { ...STARTING, hook: "awaited" }],
  ["before_release has succeeded", 1, ID, { ...STARTING, hook: "done" }],
  ["before_release has not run", 2, "ffffffffffffffff", HOOK_OWED],
  [FAILURE, 3, ID, { state: "skipped", release: ID, reason: FAILURE }],
  [FAILURE, 4, ID, { state: "failed", release: ID, reason: FAILURE, hook: "failed" }],
  ["it has crashed", 4, ID, { state: "failed", release: ID, reason: "it has crashed" }],
])("the reason '%s' in state %d keeps its released bytes", (reason, state, release, attempt) => {
  const released = new ByteWriter(64).uint8(state).hex(release).uint16(reason.length).raw(Buffer.from(reason)).finish();
  const writer = new ByteWriter(64);
  writeAttempt(writer, attempt);
  expect(writer.finish()).toEqual(released);
  expect(readAttempt(new ByteReader(released))).toEqual(attempt);
});
