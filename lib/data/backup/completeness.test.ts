import { expect, test as anyTest } from "bun:test";
import { CellError, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import { describeState } from "./mod.ts";
import { eachWithBackup } from "./testing/backup_stage.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const stage = eachWithBackup();
const { wall, pass, owner, restored } = stage;

test.each([
  ["is lost with a write", "three", false, true],
  ["is lost at rest", "two", false, false],
  ["ends in order", "three", true, false],
])("whether the backup has a gap after an owner that %s", async (_, word, ends, hasGap) => {
  const { backup, write, live } = owner();
  await write("one");
  const fromMs = await write("two");
  await live(MINUTE);
  if (ends) await backup.recordEnd();
  const toMs = await owner({ epoch: 2 }).write(word);
  const states = await Promise.all([fromMs - 1, fromMs + 1, toMs].map((atMs) => describeState(stage.repository, atMs)));
  const gap = hasGap ? { from: new Date(fromMs), to: new Date(toMs) } : null;
  expect(states.map((state) => state.gap)).toEqual([null, gap, null]);
});

test("the time of a batch that waits for slow uploads is a gap, and a quiet time is none", async () => {
  const { write, live } = owner();
  const quietMs = await write("one");
  await live(MINUTE);
  const fromMs = wall.nowMs;
  stage.storage.beforePut = (name) => name.endsWith("part") && pass(MINUTE);
  const toMs = await write("x".repeat(3 * MIB));
  expect(await describeState(stage.repository, quietMs + 30 * SECOND)).toMatchObject({
    time: new Date(quietMs),
    gap: null,
  });
  expect((await describeState(stage.repository, toMs - 1)).gap).toEqual({ from: new Date(fromMs), to: new Date(toMs) });
});

test("an idle backup is complete only up to the last time at which its place was there", async () => {
  const { backup, write, live } = owner();
  await write("one");
  await live(MINUTE);
  const list = stage.storage.list;
  const vanishedMs = wall.nowMs;
  stage.storage.list = async function* () {
    yield await Promise.reject(new CellError("FAILED_PRECONDITION", "the folder does not exist"));
  };
  await live(10 * SECOND);
  await backup.checkPlace();
  await live(10 * MINUTE);
  expect([backup.hasLostPlace, backup.completeAtMs! <= vanishedMs]).toEqual([true, true]);
  stage.storage.list = list;
  await live(MINUTE);
  expect([backup.hasLostPlace, backup.problem, backup.completeAtMs]).toEqual([false, undefined, wall.nowMs]);
});

test("the writes since another cluster has taken the place do not count as backed up", async () => {
  const { backup, write } = owner();
  const ownMs = await write("one");
  await stage.repository.adopt({ dataId: "new", epoch: 1 });
  await owner({ node: "bob", dataId: "new" }).write("drill");
  await write("two");
  await backup.checkPlace();
  expect([backup.hasLostPlace, backup.completeAtMs]).toEqual([true, ownMs]);
  expect(backup.problem).toContain("Another service has adopted it");
});

test("a backup whose place was emptied is complete up to no time, until it is written again", async () => {
  const { backup, write, live } = owner();
  await write("one");
  stage.storage.objects.clear();
  await backup.checkPlace();
  expect(backup.completeAtMs).toBeUndefined();
  await live(MINUTE);
  expect([backup.problem, await restored()]).toEqual([expect.stringContaining("Earlier times may be lost"), "one"]);
});

test.each(["idle", "writing"])("a place that has gone back to an earlier state is written anew (%s)", async (kind) => {
  const { backup, write, live } = owner();
  await write("one");
  await live(MINUTE);
  const earlier = new Set(stage.storage.objects.keys());
  await write("two");
  await live(MINUTE);
  for (const name of stage.storage.objects.keys()) if (!earlier.has(name)) stage.storage.objects.delete(name);
  if (kind === "writing") await write("three");
  await backup.checkPlace();
  expect([backup.completeAtMs, backup.problem]).toEqual([undefined, expect.stringContaining("changes are gone")]);
  await live(MINUTE);
  expect([backup.completeAtMs, await restored()]).toEqual([wall.nowMs, kind === "idle" ? "two" : "three"]);
});
