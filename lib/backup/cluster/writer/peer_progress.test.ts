import { expect, test } from "bun:test";
import { KIB } from "../../../base/mod.ts";
import { readProgress } from "./peer_progress.ts";

async function* answer(count: number, { completeAtMs = 0, problem = "" }) {
  const folder = { service: "web", hostPath: "", completeAtMs, problem, isOutsideVolumes: false };
  for (let index = 0; index < count; index++) yield folder;
}

test("no folder is complete up to a time in the future", async () => {
  const [folder] = await readProgress(answer(1, { completeAtMs: Number.MAX_SAFE_INTEGER }));
  expect(folder!.completeAt!.getTime()).toBeLessThanOrEqual(Date.now());
});

test.each([0, 64 * KIB])("an endless answer with texts of %d characters is refused", async (length) => {
  await expect(readProgress(answer(Infinity, { problem: "x".repeat(length) }))).rejects.toThrow("too long");
});
