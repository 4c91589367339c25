import { expect, test } from "bun:test";
import { UsageError } from "../../base/mod.ts";
import { keptReason } from "./choose_target.ts";

const STAGED = { stage: { name: "qa", shared: [] } };
const WITH_DATA = { settings: { "cell.data": {} } };
const WITH_KEEP = { cluster: { keep: 2 } };
const isNotKept = (): Promise<boolean> => Promise.resolve(false);

test("six conditions make a service kept", async () => {
  expect(await keptReason({}, {}, {}, isNotKept)).toBeUndefined();
  expect(await keptReason({ isInApp: true }, {}, {}, isNotKept)).toBe("application");
  expect(await keptReason(STAGED, {}, {}, isNotKept)).toBe("stage");
  expect(await keptReason({}, {}, { keep: 1 }, isNotKept)).toBe("option");
  expect(await keptReason({}, WITH_DATA, {}, isNotKept)).toBe("data");
  expect(await keptReason({}, {}, {}, () => Promise.resolve(true))).toBe("kept-before");
  expect(await keptReason({}, WITH_KEEP, {}, isNotKept)).toBe("config");
});

test("naming a node overrides the keep of cell.toml, and is refused for a stage or copied data", async () => {
  expect(await keptReason({}, WITH_KEEP, { on: "pi" }, isNotKept)).toBeUndefined();
  await expect(keptReason(STAGED, {}, { on: "pi" }, isNotKept)).rejects.toThrow(UsageError);
  await expect(keptReason({}, WITH_DATA, { on: "pi" }, isNotKept)).rejects.toThrow(UsageError);
});
