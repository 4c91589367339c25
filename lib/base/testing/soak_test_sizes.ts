import { test } from "bun:test";
import { MINUTE } from "../mod.ts";
import { RUN_SEED } from "./run_seed.ts";

/** CELL_SOAK=1 runs the long forms of tests, and CELL_SOAK=10 runs ten times their seeds, rounds and messages. */
const DEPTH = Number(process.env["CELL_SOAK"] ?? 0);
if (!Number.isInteger(DEPTH) || DEPTH < 0) throw new Error("CELL_SOAK has to be a whole number, such as 1");

/** True under `make soak`, which finds its test files by the names of these exports (`scripts/test_runner/jobs.ts`). */
export const IS_SOAK: boolean = DEPTH > 0;

/** True from CELL_SOAK=10 on: for single simulations that take many minutes and gigabytes. */
export const IS_DEEP_SOAK: boolean = DEPTH >= 10;

/** The time limit of a test that is long in a soak, or when CELL_SEEDS asks for many seeds. Else the runner's default. */
export const SOAK_LIMIT_MS: number = IS_SOAK || "CELL_SEEDS" in process.env
  ? Math.max(1, DEPTH) * 60 * MINUTE
  : 4 * MINUTE;

/** A test that only a soak runs. */
export const inSoak = test.skipIf(!IS_SOAK);

/** A slow test in a file of quick ones. `make test` skips it, and the runner finds its file as for `seedCount`. */
export const inLongRun = test.skipIf(
  !IS_SOAK && !["CELL_LONG", "CELL_SEED", "CELL_SEEDS"].some((name) => name in process.env),
);

/** A number of seeds, rounds or messages. Choose `long` so that the file takes a minute or two. */
export function soakSize(short: number, long: number): number {
  return IS_SOAK ? long * DEPTH : short;
}

/**
 * The number of seeds of a slow simulation in `make test`, in `make test-long` and in a soak. The runner finds the files that
 * call this function, and runs them in the long target with CELL_LONG set.
 */
export function seedCount(short: number, long: number, soak: number): number {
  return soakSize("CELL_LONG" in process.env ? long : short, soak);
}

/** The seeds of a test with random inputs: one in `make test`, more in a soak, or the one that CELL_SEED names. */
export function propertySeeds(): number[] {
  const { CELL_SEED } = process.env;
  if (CELL_SEED !== undefined) return [Number(CELL_SEED)];
  return IS_SOAK ? [1, 2, 3, RUN_SEED] : [1];
}
