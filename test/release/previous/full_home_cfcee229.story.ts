/** @exclusive because the workers with leases survive the upgrade only if the new agent starts within seconds */
import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "./full_home.ts";
import { BUILD_MS_MAX } from "./released_binary.ts";
import { FROM_BACKUP, IN_PLACE } from "./upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

// `../newest/full_home.story.ts` has the upgrade after a stop.
for (const upgrade of [IN_PLACE, FROM_BACKUP]) describeFullHome("cfcee229", upgrade);
