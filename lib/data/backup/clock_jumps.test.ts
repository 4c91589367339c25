import { expect, test as anyTest } from "bun:test";
import { HOUR, MINUTE } from "../../base/mod.ts";
import { eachWithBackup } from "./testing/backup_stage.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const stage = eachWithBackup();
const { wall, owner, restored } = stage;

test("a clock that was ahead for a while does not hide the states after it", async () => {
  const { write, live } = owner();
  await write("one");
  for (const stepMs of [HOUR, -HOUR]) {
    wall.nowMs += stepMs;
    await write(`after ${stepMs}`);
    await live(MINUTE);
  }
  expect(await restored(await write("soon") + 2 * HOUR)).toBe("soon");
  await live(2 * HOUR);
  expect(await restored(await write("two"))).toBe("two");
});

test("an owner that boots with an old time does not hide the states before it", async () => {
  const { write, live } = owner();
  await write("one");
  await live(2 * HOUR);
  const timeMs = await write("two");
  await write("dropped");
  wall.nowMs -= HOUR;
  await owner({ epoch: 2 }).write("three");
  expect([await restored(timeMs), await restored(timeMs + HOUR)]).toEqual(["two", "three"]);
});
