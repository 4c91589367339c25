/** Helpers for the tests of all modules: the error of a failure, waiting for promises, clocks to move, a folder for each test. */
export { eachAtTime, eachOnSteadyClock } from "./frozen_clock.ts";
export { lacksTools, noteMissing, PYTHON_VENV, skipsWithout } from "./missing_tools.ts";
export { forEachFixedSeed, mutateBytes, mutateJson, mutateText, mutateValue } from "./mutations.ts";
export { rejection, thrownBy } from "./rejection.ts";
export { replaceMethod } from "./replace_method.ts";
export { eachWithSeededRandom, RUN_SEED } from "./run_seed.ts";
export { settled } from "./flush_promises.ts";
export {
  inLongRun,
  inSoak,
  IS_DEEP_SOAK,
  IS_SOAK,
  propertySeeds,
  seedCount,
  SOAK_LIMIT_MS,
  soakSize,
} from "./soak_test_sizes.ts";
export { eachInFolder, eachInHome } from "./temporary_folder.ts";
