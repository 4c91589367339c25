import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MINUTE } from "../../base/mod.ts";
import { scanFolder } from "../changes/mod.ts";
import type { CheckPace } from "../replication/mod.ts";
import { DamageCheck } from "./damage_check.ts";

test("a long urgent check skips only the plain files whose status shows no change", async () => {
  const folder = fs.mkdtempSync(join(tmpdir(), "cell-test-"));
  using _removal = { [Symbol.dispose]: () => fs.rmSync(folder, { recursive: true }) };
  const write = (text: string, time = 5): void => {
    fs.writeFileSync(join(folder, "a"), text);
    fs.utimesSync(join(folder, "a"), time, time);
  };
  const finds = async (check: DamageCheck, pace: CheckPace, stepMs = MINUTE): Promise<boolean> => {
    let nowMs = 0;
    using _clock = spyOn(performance, "now").mockImplementation(() => nowMs += stepMs);
    return await check.isDamaged((work) => Promise.resolve(work()), () => pace);
  };
  write("good");
  const table = await scanFolder(folder);
  // Damage from before the check's creation leaves no trace, like a fault of the disk.
  write("evil");
  const check = new DamageCheck(folder, table);
  expect([await finds(check, "urgent"), await finds(check, "cancelled")]).toEqual([false, false]);
  expect([await finds(check, "urgent", 0), await finds(check, "thorough")]).toEqual([true, true]);

  const wall = spyOn(Date, "now").mockReturnValue(0);
  const older = new DamageCheck(folder, table);
  wall.mockRestore();
  const entry = table.entries.get("a")!;
  for (const isCreated of [false, true]) {
    if (isCreated) table.apply({ kind: "remove", path: "a" });
    older.beforeChange(entry);
    table.set(entry);
    await older.endBatch();
    expect(await finds(older, "urgent")).toBe(!isCreated);
  }

  write("evil", 6);
  expect(await finds(new DamageCheck(folder, table), "urgent")).toBe(true);
  write("SQLite format 3\0\x10\0good");
  const withDatabase = await scanFolder(folder);
  write("SQLite format 3\0\x10\0evil");
  expect(await finds(new DamageCheck(folder, withDatabase), "urgent")).toBe(true);
});
