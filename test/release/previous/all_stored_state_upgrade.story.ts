import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "./full_home.ts";
import { BUILD_MS_MAX } from "./released_binary.ts";
import { FROM_BACKUP, IN_PLACE } from "./upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

// `rolling_upgrade.story.ts` and `old_data_directory.story.ts` have the upgrade after a stop.
for (const upgrade of [IN_PLACE, FROM_BACKUP]) describeFullHome("fdf4ef19", upgrade);
