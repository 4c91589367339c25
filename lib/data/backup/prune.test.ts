import { expect, test as anyTest } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { DAY, HOUR, MIB, MINUTE } from "../../base/mod.ts";
import { inLongRun, rejection } from "../../base/testing/mod.ts";
import { eachWithBackup } from "./testing/backup_stage.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const stage = eachWithBackup();
const { wall, owner, restored } = stage;

inLongRun("pruning keeps backup_keep and shared chunks, also when the clock jumps", async () => {
  const { folder, backup, write, live } = owner();
  const times = [] as number[];
  writeFileSync(join(folder, "large"), Buffer.alloc(2.5 * MIB));
  for (let day = 0; day < 9; day++) {
    times.push(await write(`day ${day}`));
    await live(DAY + HOUR);
  }
  expect((await rejection(restored(times[1]))).code).toBe("NOT_FOUND");
  const snapshots = await Promise.all(
    (await stage.repository.generations()).map((one) => stage.repository.snapshot(one)),
  );
  expect(new Set(stage.storage.names("chunks"))).toEqual(new Set(snapshots.flatMap(({ chunks }) => chunks)));
  for (const jumpMs of [5000 * DAY, -15000 * DAY]) {
    wall.nowMs += jumpMs;
    await write(`after ${jumpMs}`);
    await live(DAY);
    expect([backup.problem, await restored(), await restored(times[8])]).toEqual([
      undefined,
      `after ${jumpMs}`,
      "day 8",
    ]);
  }
});

test.each([["the same", 1], ["the next", 2]])(
  "a lower backup_keep frees a full place under %s owner",
  async (_, epoch) => {
    const first = owner();
    for (const word of ["one", "two", "three", "four"]) {
      await first.write(word);
      await first.live(DAY + HOUR);
    }
    const objectsMax = stage.storage.objects.size;
    stage.storage.beforePut = () => stage.storage.objects.size >= objectsMax && Promise.reject(new Error("full"));
    const { backup, source, write, live } = epoch === 1 ? first : owner({ epoch });
    await write("five");
    await live(MINUTE);
    expect(backup.problem).toBe("fails: full");
    source.keepMs = () => HOUR;
    for (let minute = 0; minute < 2; minute++) await live(MINUTE);
    expect([backup.problem, await restored()]).toEqual([undefined, "five"]);
  },
);

test("starts with wrong clocks expire nothing, and their dates do not hold up pruning", async () => {
  const first = owner();
  const timeMs = await first.write("one");
  await first.write("two");
  for (const [index, offsetMs] of [40 * DAY, 400 * DAY, -9000 * DAY, 800 * DAY].entries()) {
    const { write, live } = owner({ epoch: 2 + index });
    wall.nowMs += offsetMs;
    await write(`off by ${offsetMs}`);
    for (const ms of [MINUTE, HOUR]) await live(ms);
    wall.nowMs -= offsetMs;
    expect([await restored(timeMs), await restored()]).toEqual(["one", `off by ${offsetMs}`]);
  }
  const { write, live } = owner({ epoch: 6 });
  for (let day = 0; day < 6; day++) {
    await write(`day ${day}`);
    await live(DAY + HOUR);
  }
  expect((await stage.repository.generations()).filter(({ epoch }) => epoch < 6)).toEqual([]);
  expect(await restored()).toBe("day 5");
});

test("in the cluster's place, the generations of a service's earlier data expire too", async () => {
  const timeMs = await owner({ node: "old", dataId: "earlier", isInCluster: true }).write("earlier");
  const { write, live } = owner({ epoch: 2, isInCluster: true });
  for (let day = 0; day < 6; day++) {
    await write(`day ${day}`);
    if (day === 3) expect(await restored(timeMs)).toBe("earlier");
    await live(DAY + HOUR);
  }
  await expect(restored(timeMs)).rejects.toThrow("reaches back only");
});

test("an expired state stays while a command may read it", async () => {
  const timeMs = await owner().write("one");
  const second = owner({ epoch: 2 });
  await second.write("two");
  for (const ms of [MINUTE, 10 * DAY]) await second.live(ms);
  const { source, live } = owner({ epoch: 3 });
  source.mayPrune = () => false;
  for (let minute = 0; minute < 2; minute++) await live(MINUTE);
  expect(await restored(timeMs)).toBe("one");
  source.mayPrune = () => true;
  await live(MINUTE);
  await expect(restored(timeMs)).rejects.toThrow("reaches back only");
});

test("a snapshot that is newer than the verified one lets nothing expire", async () => {
  const timeMs = await owner().write("one");
  const { backup, source, write, live } = owner({ epoch: 2 });
  source.mayPrune = () => false;
  source.keepMs = () => HOUR;
  await write("two");
  await live(2 * HOUR);
  await write("three");
  await live(MINUTE);
  source.mayPrune = () => true;
  await live(MINUTE);
  expect([stage.storage.names("generations").length, await restored(timeMs)]).toEqual([3, "one"]);
  await live(DAY);
  expect([stage.storage.names("generations").length, backup.problem]).toEqual([2, undefined]);
});
