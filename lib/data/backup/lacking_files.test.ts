import { expect, test as anyTest } from "bun:test";
import { DAY, MINUTE } from "../../base/mod.ts";
import { describeState } from "./mod.ts";
import { away, eachWithBackup } from "./testing/backup_stage.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const stage = eachWithBackup();
const { owner, restored } = stage;

test("each state records the files that it lacks, and the backup is not complete meanwhile", async () => {
  const { backup, write, live, unprotected } = owner();
  const lackingAt = async (atMs?: number) => (await describeState(stage.repository, atMs)).lacking?.paths;
  const completeMs = await write("one");
  unprotected.push("table");
  await live(MINUTE);
  await live(MINUTE);
  expect([backup.completeAtMs, backup.lacking?.paths, await lackingAt()]).toEqual([completeMs, ["table"], ["table"]]);
  const lackingMs = await write("two");
  unprotected.pop();
  stage.storage.beforePut = (name) => !name.includes("lacking") && away();
  await write("three");
  expect([await restored(), await lackingAt()]).toEqual(["two", ["table"]]);
  stage.storage.beforePut = () => {};
  expect(await write("four")).toBe(backup.completeAtMs!);
  expect([await lackingAt(completeMs), await lackingAt(lackingMs), await lackingAt()]).toEqual([[], ["table"], []]);
  stage.storage.objects.get(stage.storage.names("segments").findLast((name) => name.includes("lacking"))!)!
    .bytes[30]! ^= 1;
  expect([await restored(), await lackingAt()]).toEqual(["four", undefined]);
});

test("snapshots that lack files do not replace the last complete one", async () => {
  const completeMs = await owner().write("one");
  for (const epoch of [2, 3, 4]) {
    const { write, live, unprotected } = owner({ epoch });
    unprotected.push(...Array.from({ length: 101 }, (_, index) => `table ${index}`));
    await write(`epoch ${epoch}`);
    for (const ms of [MINUTE, 10 * DAY]) await live(ms);
  }
  expect((await stage.repository.generations()).map(({ epoch }) => epoch)).toEqual([1, 3, 4]);
  const { lacking } = await describeState(stage.repository);
  expect([lacking?.count, lacking?.paths.length, await restored(completeMs)]).toEqual([101, 100, "one"]);
});
