import { expect, test } from "bun:test";
import { chooseSeeds, forEachSeed } from "./mod.ts";

test("the seeds are always the same, except that half are fresh in a soak", () => {
  expect(chooseSeeds(5, {}, 1_000)).toEqual([1, 2, 3, 4, 5]);
  expect(chooseSeeds(5, { CELL_SOAK: "0" }, 1_000)).toEqual([1, 2, 3, 4, 5]);
  expect(chooseSeeds(5, { CELL_SOAK: "1" }, 1_000)).toEqual([1, 2, 3, 1_000, 1_001]);
});

test.skipIf("CELL_SEED" in process.env)("a seed that once failed runs before the others", () => {
  const seeds: number[] = [];
  forEachSeed({ file: import.meta.path, test: "once failed", count: 1, regressions: [77] }, (seed) => seeds.push(seed));
  expect(seeds.slice(0, 2)).toEqual([77, expect.any(Number)]);
});

test("CELL_SEED replays one seed, CELL_SEEDS tries as many fresh ones", () => {
  expect(chooseSeeds(5, { CELL_SEED: "77", CELL_SEEDS: "3" }, 1_000)).toEqual([77]);
  expect(chooseSeeds(5, { CELL_SEEDS: "3" }, 2 ** 31 - 2)).toEqual([2 ** 31 - 2, 2 ** 31 - 1, 0]);
});

test("a seed that fails is named with the command that replays it", () => {
  const fail = () =>
    forEachSeed({ file: import.meta.path, test: "a seed that fails", count: 1 }, () => {
      throw new Error("three of two machines are up");
    });
  expect(fail).toThrow(
    /three of two machines are up\nagain: CELL_SEED=\d+ bun test .*\/for_each_seed\.test\.ts -t "a seed/,
  );
});
