import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { inSoak } from "../../base/testing/mod.ts";
import { type History, parseHistory, readHistory, skimHistory } from "./author_history.ts";
import { compareHistories } from "./compare_histories.ts";
import { HistoryError } from "./history_error.ts";
import { DEPENDENCIES_MAX, HISTORY_BYTES_MAX, LINE_BYTES_MAX } from "./record_limits.ts";
import { isUsableKey } from "./record_signature.ts";
import { type HistoryVector, registryDocument, type RelationVector } from "./testing/registry_vectors.ts";
import { TestAuthor, testKey } from "./testing/test_author.ts";

const document = readFileSync(join(import.meta.dir, "../../../docs/vectors/registry.json"), "utf8");
const vectors: { smallOrderKeys: string[]; histories: HistoryVector[]; relations: RelationVector[] } = JSON.parse(
  document,
);
const alice = TestAuthor.named("alice").release("exchange");
const read = (text: string) => readHistory(alice.authority, Buffer.from(text), alice.history);

test("docs/vectors/registry.json is what `make vectors` writes", () => {
  expect(document).toBe(registryDocument());
});

test.each(vectors.histories)("a history with $name is accepted or refused as its vector says", ({ file, fault }) => {
  if (fault === undefined) expect(read(file).lines).toHaveLength(file.split("\n").length - 1);
  else expect(() => read(file)).toThrow(fault);
});

test.each(vectors.relations)("$name is $relation", ({ stored, offered, relation }) => {
  expect(compareHistories(read(offered), read(stored))).toBe(relation);
});

test("keys of small order, and bytes that are no point, are not usable", () => {
  expect(vectors.smallOrderKeys.filter(isUsableKey)).toEqual([]);
  expect(isUsableKey(`ed25519:${"ff".repeat(32)}`)).toBe(false);
  expect(isUsableKey(alice.authority)).toBe(true);
});

function expectEveryByteGuarded(read: typeof readHistory, masks: readonly number[], known?: History): void {
  const { authority, bytes } = alice.alive();
  for (const [index, byte] of bytes.entries()) {
    for (const mask of masks) {
      const damaged = Uint8Array.from(bytes).with(index, byte ^ mask);
      expect(() => read(authority, damaged, known), `byte ${index}`).toThrow(HistoryError);
    }
  }
}

test("a change of any byte is refused", () => {
  expectEveryByteGuarded(readHistory, [1], alice.history);
});

inSoak("a change of any bit is refused by a machine without a history, also when it skims", () => {
  for (const read of [readHistory, skimHistory]) expectEveryByteGuarded(read, [1, 2, 4, 8, 16, 32, 64, 128]);
});

test("a file cut anywhere is refused, or is an earlier history", () => {
  const accepted = [...alice.bytes.keys()].filter((length) => {
    try {
      return parseHistory(alice.authority, alice.bytes.subarray(0, length));
    } catch (error) {
      if (error instanceof HistoryError) return false;
      throw error;
    }
  });
  expect(accepted).toEqual([alice.text.indexOf("\n") + 1]);
});

test("a wrong signature is refused although a right one follows it", () => {
  const forged = alice.forged(alice.releaseBody("exchange"), [testKey("thief")]);
  const unchecked = alice.with(parseHistory(alice.authority, Buffer.from(forged)));
  expect(() => read(unchecked.release("ledger").text)).toThrow("line 3: wrong signature");
});

test("skimming does not let one key of two vouch for a release by signing alive after it", () => {
  const team = alice.keys([alice.releaseKey, testKey("bob")], 2);
  const forged = team.forged(team.releaseBody("exchange"), [alice.releaseKey, testKey("thief")]);
  const { bytes } = team.with(parseHistory(alice.authority, Buffer.from(forged))).alive();
  expect(() => skimHistory(alice.authority, bytes)).toThrow("line 4: wrong signature");
});

test("a line may have 64 KiB and no byte more", () => {
  const withPadding = (length: number) => alice.forged({ kind: "alive", padding: "x".repeat(length) });
  const room = LINE_BYTES_MAX - (withPadding(0).length - alice.text.length - 1);
  expect(read(withPadding(room)).lines).toHaveLength(3);
  expect(() => read(withPadding(room + 1))).toThrow("the limit of a line is 64 KiB");
  expect(() => alice.release("big", { description: "x".repeat(LINE_BYTES_MAX) })).toThrow("64 KiB");
});

test("a file over 16 MiB is refused unread", () => {
  expect(() => readHistory(alice.authority, new Uint8Array(HISTORY_BYTES_MAX + 1))).toThrow("limit of 16 MiB");
});

test("a release may have 256 dependencies and no more", () => {
  const dependencies = Array.from(
    { length: DEPENDENCIES_MAX + 1 },
    (_, index) => ({ name: `d${index}`, service: "d", authority: alice.authority, mirrors: [] }),
  );
  expect(alice.release("wide", { dependencies: dependencies.slice(1) }).history.lines).toHaveLength(3);
  expect(() => alice.release("wide", { dependencies })).toThrow("there are 257, and the limit is 256");
  expect(() => read(alice.forged(alice.releaseBody("wide", { dependencies })))).toThrow("the limit is 256");
});

test("JSON that is nested without end, and control characters in a message, do no harm", () => {
  expect(() => read(`${alice.text}{"number":${"[".repeat(30_000)}${"]".repeat(30_000)}}\n`)).toThrow(HistoryError);
  expect(() => read(alice.forged({ kind: "\x1b[2J\x9b" }))).toThrow('found "\\u001b[2J\\u009b"');
});
