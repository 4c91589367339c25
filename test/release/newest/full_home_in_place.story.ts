/** @exclusive because the workers with leases survive the upgrade only if the new agent starts within seconds */
import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "../fixtures/full_home.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE } from "../fixtures/released_binary.ts";
import { macroPins, registry } from "../fixtures/state_checks/mod.ts";
import { IN_PLACE } from "../fixtures/upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

// These two have no running worker to take over. `full_home.story.ts` checks their files after a stop.
describeFullHome(NEWEST_RELEASE, IN_PLACE, [macroPins, registry]);
