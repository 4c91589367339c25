import { expect, test as anyTest } from "bun:test";
import { randomBytes } from "node:crypto";
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DAY, HOUR, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { describeState } from "./mod.ts";
import { away, eachWithBackup } from "./testing/backup_stage.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const stage = eachWithBackup();
const { wall, owner, restored, ownerOfMuch, refuseSnapshots, expectRestores } = stage;

test("each of several owners goes on at once, although none finishes its snapshot", async () => {
  const { folder } = await ownerOfMuch();
  refuseSnapshots();
  const times: number[] = [];
  for (const epoch of [2, 3, 4]) {
    const { backup, write } = owner({ epoch });
    stage.storage.putBytes = 0;
    times.push(await write(`epoch ${epoch}`));
    expect([backup.completeAtMs, stage.storage.putBytes < MIB / 8]).toEqual([times.at(-1), true]);
    writeFileSync(join(folder, `of ${epoch}`), randomBytes(4 * MIB));
    await write(`later in ${epoch}`);
    await expectRestores(folder);
  }
  expect(await Promise.all(times.map((timeMs) => restored(timeMs)))).toEqual(["epoch 2", "epoch 3", "epoch 4"]);
  expect(await describeState(stage.repository)).toMatchObject({ gap: null, lacking: { count: 0 } });
});

test("after a failover, the writes that only the backup has are undone, also while their owner goes on", async () => {
  const former = await ownerOfMuch();
  cpSync(former.folder, join(stage.root, "bob"), { recursive: true });
  writeFileSync(join(former.folder, "large"), randomBytes(6 * MIB));
  writeFileSync(join(former.folder, "unconfirmed"), "lost");
  const lostMs = await former.write("lost");
  const next = owner({ node: "bob", epoch: 2 });
  const bridgedMs = await next.write("three");
  expect((await describeState(stage.repository, lostMs + 1)).gap).toEqual({
    from: new Date(lostMs),
    to: new Date(bridgedMs),
  });
  await former.write("stale");
  await expectRestores(next.folder);
  await next.live(MINUTE);
  expect([stage.storage.names("generations").length, next.backup.problem]).toEqual([2, undefined]);
  for (const atMs of [undefined, bridgedMs, bridgedMs + 2 * SECOND]) await expectRestores(next.folder, atMs);
  expect(await restored(lostMs)).toBe("lost");
});

test("a new owner's snapshot reads only the differences, until a day has passed", async () => {
  writeFileSync(join(mkdirSync(join(stage.root, "ann"), { recursive: true })!, "large"), randomBytes(5 * MIB));
  await owner().write("one");
  const addedBytes = async () =>
    (await stage.repository.snapshot((await stage.repository.generations()).at(-1)!)).basis!.addedBytes;
  const { folder, write, live } = owner({ epoch: 2 });
  rmSync(join(folder, "word"));
  writeFileSync(join(folder, "other"), "new");
  await live(MINUTE);
  expect(await addedBytes()).toBeWithin(1, 1000);
  await expectRestores(folder);
  await live(DAY);
  await write("two");
  await live(MINUTE);
  await live(DAY);
  expect([await addedBytes(), stage.storage.names("tables").every((name) => name.startsWith("tables/3/"))]).toEqual([
    0,
    true,
  ]);
  await expectRestores(folder);
});

test.each([
  [
    "a damaged table",
    () => stage.storage.names("tables").forEach((name) => stage.storage.objects.get(name)!.bytes[30]! ^= 1),
  ],
  ["no table", () => stage.storage.names("tables").forEach((name) => stage.storage.objects.delete(name))],
  ["a missing segment", () => stage.storage.objects.delete(stage.storage.names("segments")[0]!)],
  ["a clock that is behind", () => wall.nowMs -= HOUR],
])("with %s, a new owner begins with a snapshot", async (_, harm) => {
  const { folder } = await ownerOfMuch();
  harm();
  await owner({ epoch: 2 }).write("three");
  expect(stage.storage.names("segments").filter((name) => name.includes("bridge"))).toEqual([]);
  await expectRestores(folder);
});

test("a stored batch has its resume point, and one whose last segment has not arrived is passed over", async () => {
  const { folder, write } = await ownerOfMuch();
  const points = () => stage.storage.names("tables").filter((name) => name.includes("point"));
  stage.storage.beforePut = (name) => name.startsWith("segments") && points().length > 2 && away();
  writeFileSync(join(folder, "more"), randomBytes(4.5 * MIB));
  await write("unstored");
  expect([points().length, await restored()]).toEqual([3, "two"]);
  refuseSnapshots();
  await owner({ epoch: 2 }).write("three");
  await expectRestores(folder);
});

test("a new owner's snapshot does not build on one that lacks a chunk", async () => {
  writeFileSync(join(mkdirSync(join(stage.root, "ann"), { recursive: true })!, "large"), randomBytes(5 * MIB));
  await owner().write("one");
  stage.storage.objects.delete(stage.storage.names("chunks")[0]!);
  const { folder, backup } = owner({ epoch: 2 });
  await backup.tick();
  await expectRestores(folder);
});

test("neither other data nor a former owner begins a bridge", async () => {
  await ownerOfMuch();
  refuseSnapshots();
  await owner({ epoch: 3 }).write("three");
  await owner({ node: "bob", epoch: 2 }).write("stale");
  await owner({ node: "cid", dataId: "other", epoch: 4 }).write("other");
  expect(await restored()).toBe("three");
});

test.each(["start", "0-"])(
  "a bridge without its object %s fails a restore, which names a time that works",
  async (end) => {
    await ownerOfMuch();
    const { write } = owner({ epoch: 2 });
    for (const word of ["three", "four"]) await write(word);
    stage.storage.objects.delete(stage.storage.names("segments").find((name) => name.includes(`.${end}`))!);
    const { code, message } = await rejection(restored());
    expect([code, await restored(Date.parse(message.split("--at ")[1]!))]).toEqual([
      "DATA_LOSS",
      end === "start" ? "one" : "two",
    ]);
  },
);

test("after an outage in the middle of a batch, the backup goes on before its snapshot", async () => {
  const { folder, write } = await ownerOfMuch();
  stage.storage.beforePut = away;
  await write("x".repeat(3 * MIB));
  refuseSnapshots();
  await write("three");
  await expectRestores(folder);
});
