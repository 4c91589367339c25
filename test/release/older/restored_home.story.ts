import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "../fixtures/full_home.ts";
import { BUILD_MS_MAX } from "../fixtures/released_binary.ts";
import { macroPins } from "../fixtures/state_checks/mod.ts";
import { FROM_BACKUP } from "../fixtures/upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

// Pins are in a project's folder, which a restore does not touch.
for (const commit of ["fdf4ef19", "cfcee229", "86dc0e4e", "42dcd9bb9"] as const) {
  describeFullHome(commit, FROM_BACKUP, [macroPins]);
}
