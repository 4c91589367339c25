import { expect, test } from "bun:test";
import { mapConcurrent } from "./map_concurrent.ts";

test("no more than the bound run at once, and the results keep the order of the items", async () => {
  let running = 0;
  let most = 0;
  const results = await mapConcurrent([9, 1, 5, 0, 2], 2, async (turns) => {
    most = Math.max(most, ++running);
    for (let turn = 0; turn < turns; turn++) await Promise.resolve();
    running--;
    return turns * 10;
  });
  expect({ results, most }).toEqual({ results: [90, 10, 50, 0, 20], most: 2 });
});

test("a failure rejects the result", async () => {
  await expect(mapConcurrent([1], 2, () => Promise.reject(new Error("broken")))).rejects.toThrow("broken");
});
