import { test } from "bun:test";
import { seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { ModelComparison } from "./testing/model_comparison.ts";

const SEEDS = seedCount(6, 24, 1_000);

test("whatever is asked, two stores and the model answer the same, also after a checkpoint", () => {
  forEachSeed(
    { file: import.meta.path, test: "whatever is asked", count: SEEDS },
    (seed) => new ModelComparison(seed).run(),
  );
}, SOAK_LIMIT_MS);
