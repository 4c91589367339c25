import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "./full_home.ts";
import { BUILD_MS_MAX } from "./released_binary.ts";
import { IN_PLACE } from "./upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

// `rolling_upgrade.story.ts` and `old_data_directory.story.ts` have the upgrade after a stop.
describeFullHome("fdf4ef19", IN_PLACE);
