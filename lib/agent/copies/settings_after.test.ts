import { expect, test } from "bun:test";
import { settingsAfter } from "./settings_after.ts";

const settings = { "cell.data": true, "cell.data.backup": "s3://bucket/orders" };

test("a confined release keeps the data settings before it, but never has a backup", () => {
  const earlier = settingsAfter(undefined, Object({ settings }))!;
  const { backup: _, ...withoutBackup } = earlier;
  expect(settingsAfter(earlier, Object({}))?.backup).toBe("s3://bucket/orders");
  expect(settingsAfter(earlier, Object({ isConfined: true }))).toEqual(withoutBackup);
  expect(settingsAfter(undefined, Object({ settings, isConfined: true }))).toEqual(withoutBackup);
  expect(settingsAfter(undefined, Object({ isConfined: true }))).toBeUndefined();
});
