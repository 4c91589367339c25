import { expect, test } from "bun:test";
import { mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { DAY } from "../../base/mod.ts";
import { rejection } from "../../base/testing/mod.ts";
import { BackupKey, readBackup, replayFrames, Repository } from "./mod.ts";
import { eachWithBackup } from "./testing/backup_stage.ts";

const world = eachWithBackup();
const NEW_KEY = await BackupKey.derive("the new key of these tests");

async function restoredWith(key: BackupKey, atMs?: number): Promise<string> {
  const folder = mkdtempSync(join(world.root, "restored-"));
  await replayFrames(readBackup(new Repository("memory", world.storage, key), atMs), folder);
  return readFileSync(join(folder, "word"), "latin1");
}

/** Returns the time of the last state under the first key. */
async function endedOwner(epoch: number = 1): Promise<number> {
  const first = world.owner({ epoch });
  const atMs = await first.write("one");
  first.backup[Symbol.dispose]();
  return atMs;
}

test("the same data goes on under a new key, and each key is told which times need the other", async () => {
  const atMs = await endedOwner();
  const { write, backup } = world.owner({ key: NEW_KEY });
  await write("two");
  expect(backup.problem).toBeUndefined();
  expect(await restoredWith(NEW_KEY)).toBe("two");
  expect(await world.restored(atMs)).toBe("one");
  expect((await rejection(restoredWith(NEW_KEY, atMs))).message).toContain("an earlier key");
  expect((await rejection(world.restored())).message).toMatch(/another key.*--at 2026/);
});

test("neither other data nor a former owner changes the key", async () => {
  await endedOwner(2);
  for (const author of [{ dataId: "other", epoch: 3 }, { epoch: 1 }]) {
    const { write, backup } = world.owner({ ...author, key: NEW_KEY });
    await write("two");
    expect(backup.problem).toContain("another key");
  }
  expect(await world.restored()).toBe("one");
});

test("an interrupted change leaves the backup to the old key", async () => {
  await endedOwner();
  world.storage.beforePut = (name) => name.startsWith("generations") && Promise.reject(new Error("away"));
  await world.owner({ key: NEW_KEY }).write("two");
  expect(await world.restored()).toBe("one");
});

test("the states under the old key expire", async () => {
  await endedOwner();
  const old = [...world.storage.objects.keys()].filter((name) => /^(chunks|generations|segments)/.test(name));
  const { write, live } = world.owner({ key: NEW_KEY });
  for (let day = 0; day < 8; day++) {
    await write(`day ${day}`);
    await live(DAY);
  }
  expect(old.filter((name) => world.storage.objects.has(name))).toEqual([]);
});

test("a key that knows the earlier one reads all times, and writes nothing that the earlier one opens", async () => {
  const first = await world.ownerOfMuch();
  first.backup[Symbol.dispose]();
  const atMs = world.wall.nowMs;
  const key = await BackupKey.derive("the new key of these tests", ["the key of these tests"]);
  expect(await restoredWith(key)).toBe("two");
  await world.owner({ key }).write("three");
  expect(await restoredWith(NEW_KEY)).toBe("three");
  expect(await restoredWith(key, atMs)).toBe("two");
  expect(await world.restored(atMs)).toBe("two");
});
