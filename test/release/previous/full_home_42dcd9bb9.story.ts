/** @exclusive because the workers with leases survive the upgrade only if the new agent starts within seconds */
import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "./full_home.ts";
import { BUILD_MS_MAX } from "./released_binary.ts";
import { macroPins, registry } from "./state_checks/mod.ts";
import { IN_PLACE } from "./upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

// These two have no running worker to take over. `../newest/full_home.story.ts` checks their files after a stop.
describeFullHome("42dcd9bb9", IN_PLACE, [macroPins, registry]);
