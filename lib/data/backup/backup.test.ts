import { expect, test as anyTest } from "bun:test";
import { randomBytes } from "node:crypto";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DAY, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import { inLongRun, rejection } from "../../base/testing/mod.ts";
import { away, eachWithBackup } from "./testing/backup_stage.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const stage = eachWithBackup();
const { wall, owner, restored } = stage;

test("every second comes back, at most 10 s later, and only the run time is written at rest", async () => {
  const { backup, write, live } = owner();
  const times = [] as number[];
  for (let second = 0; second < 14; second++) {
    times.push(await write(`secret ${second}`, "tick"));
    expect(await restored(backup.completeAtMs)).toBe(`secret ${times.indexOf(backup.completeAtMs!)}`);
    expect(wall.nowMs - backup.completeAtMs!).toBeLessThan(7 * SECOND);
  }
  await live(5 * SECOND);
  for (const [second, timeMs] of times.entries()) expect(await restored(timeMs + 999)).toBe(`secret ${second}`);
  expect((await rejection(restored(times[0]! - 1))).message).toContain("reaches back only to 2026-01-01T00:00:01");
  for (const { bytes } of stage.storage.objects.values()) expect(Buffer.from(bytes).includes("secret")).toBe(false);
  const written: string[] = [];
  stage.storage.beforePut = (name) => written.push(dirname(name));
  await live(100 * DAY);
  expect([written, backup.problem, await restored()]).toEqual([["clock"], undefined, "secret 13"]);
  expect(wall.nowMs - backup.verifiedAtMs!).toBeLessThan(MINUTE);
});

inLongRun("an interrupted snapshot, and the next owner's, upload only what is missing", async () => {
  const { folder, backup, write } = owner();
  writeFileSync(join(folder, "large"), randomBytes(8 * MIB));
  stage.storage.beforePut = (name) => name.startsWith("generations") && away();
  await write("one");
  expect(backup.problem).toBe("fails: away");
  stage.storage.beforePut = () => {};
  await write("two");
  appendFileSync(join(folder, "large"), "more");
  await owner({ epoch: 2 }).write("three");
  expect(stage.storage.putBytes).toBeLessThan(13 * MIB);
  expect(await restored(undefined, "large") === readFileSync(join(folder, "large"), "latin1")).toBe(true);
});

test("the seconds of an outage are stored after it", async () => {
  const { backup, write, live } = owner();
  const before = await write("one");
  stage.storage.beforePut = away;
  const times = [await write("two"), await write("three")];
  expect([backup.problem, backup.completeAtMs]).toEqual(["fails: away", before]);
  stage.storage.beforePut = () => {};
  await live(MINUTE);
  expect([backup.problem, await restored(times[0]), await restored(times[1])]).toEqual([undefined, "two", "three"]);
});

test("a batch that is stored in part does not count", async () => {
  const { backup, write, live } = owner();
  const large = "x".repeat(7 * MIB);
  await write("one");
  stage.storage.beforePut = () => stage.storage.names("segments").length > 0 && away();
  await write(large);
  expect([stage.storage.names("segments").length, await restored()]).toEqual([1, "one"]);
  stage.storage.beforePut = () => {};
  await live(MINUTE);
  expect([backup.problem, await restored() === large]).toEqual([undefined, true]);
});
