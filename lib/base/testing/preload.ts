/** `bun test` runs this before any test (bunfig.toml). Without a seed, fast-check would take one from the clock. */
import * as fc from "fast-check";
import { RUN_SEED } from "./run_seed.ts";

fc.configureGlobal({ seed: RUN_SEED });
