import { afterEach, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { StoredEntry } from "./core/mod.ts";
import { signRecord } from "./core/signed_record.ts";
import { SAMPLE_CODE } from "./core/testing/sample_records.ts";
import { mergeRecordFiles, readRecordFile, RecordFile } from "./record_file.ts";

const CLUSTER = "ab".repeat(16);

const folders: string[] = [];
afterEach(() => folders.splice(0).forEach((folder) => rmSync(folder, { recursive: true, force: true })));

function entry(byte: number, length = 40): StoredEntry {
  return { kind: byte % 2 === 0 ? "record" : "certificate", bytes: new Uint8Array(length).fill(byte) };
}

function newFile() {
  folders.push(mkdtempSync(join(tmpdir(), "cell-records-")));
  const path = join(folders.at(-1)!, "fleet.records");
  const live: StoredEntry[] = [];
  const lines: string[] = [];
  const file = new RecordFile(path, CLUSTER, () => live, (line) => lines.push(line));
  const commit = (one: StoredEntry) => file.commit([one], () => live.push(one));
  return { path, live, lines, file, commit };
}

test("entries are read back in their order, from a file that only its owner may read", async () => {
  const { path, commit } = newFile();
  expect(readRecordFile(path)).toBeUndefined();
  await Promise.all([1, 2, 3].map((byte) => commit(entry(byte))));
  expect(readRecordFile(path)).toEqual({ cluster: CLUSTER, entries: [entry(1), entry(2), entry(3)] });
  expect(statSync(path).mode & 0o777).toBe(0o600);
  expect(readdirSync(dirname(path))).toEqual(["fleet.records"]);
});

test("a torn end and a damaged byte cost one entry each", async () => {
  const { path, commit } = newFile();
  for (const byte of [1, 2, 3]) await commit(entry(byte));
  const whole = readFileSync(path);
  for (let cut = 1; cut <= 47; cut += 5) {
    writeFileSync(path, whole.subarray(0, -cut));
    expect(readRecordFile(path)!.entries).toEqual([entry(1), entry(2)]);
  }
  for (let at = whole.length - 94; at < whole.length - 47; at += 3) {
    writeFileSync(path, whole.with(at, whole[at]! ^ 0x40));
    expect(readRecordFile(path)!.entries).toEqual([entry(1), entry(3)]);
  }
});

test("the file does not grow with entries that have been replaced", async () => {
  const { path, file, live } = newFile();
  for (let round = 0; round < 10; round++) {
    for (let count = 0; count < 40; count++) file.add(live[0] = entry(round, 800));
    await file.flush();
  }
  expect(statSync(path).size).toBeLessThan(70 * 1024);
  expect(readRecordFile(path)!.entries.at(-1)).toEqual(entry(9, 800));
});

test("a change that cannot be written is refused and not published; the next write has everything", async () => {
  const { path, file, live, lines, commit } = newFile();
  await commit(entry(1));
  rmSync(dirname(path), { recursive: true });
  await expect(commit(entry(2))).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  for (const byte of [3, 4]) {
    file.add(live[live.length] = entry(byte));
    await file.flush();
  }
  expect(lines).toEqual([expect.stringContaining("warn: writing")]);
  mkdirSync(dirname(path));
  await commit(entry(5));
  expect(readRecordFile(path)!.entries).toEqual([1, 3, 4, 5].map((byte) => entry(byte)));
});

test("the file of a newer cell is refused", async () => {
  const { path, commit } = newFile();
  await commit(entry(1));
  writeFileSync(path, readFileSync(path).with(19, 2));
  expect(() => readRecordFile(path)).toThrow("it has format 2, and this cell reads 1");
});

test("a merged file has the records of both in the order of their clocks", async () => {
  const writer = "cd".repeat(16);
  const at = (clock: number): StoredEntry => {
    const draft = {
      subject: "web",
      clock,
      author: { id: writer, name: "ann" },
      body: SAMPLE_CODE,
      endorsements: 0,
      writer,
    };
    return { kind: "record", bytes: signRecord(draft, () => new Uint8Array(64)) };
  };
  const [own, other] = [newFile(), newFile()];
  for (const one of [at(10), at(40), entry(1)]) await own.commit(one);
  for (const one of [at(20), at(50)]) await other.commit(one);
  mergeRecordFiles(other.path, own.path);
  expect(readRecordFile(own.path)).toEqual({ cluster: CLUSTER, entries: [entry(1), at(10), at(20), at(40), at(50)] });
});
