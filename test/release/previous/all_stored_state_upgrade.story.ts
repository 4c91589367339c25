import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "./full_home.ts";
import { BUILD_MS_MAX } from "./released_binary.ts";
import { AFTER_STOP, FROM_BACKUP, IN_PLACE } from "./upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

for (const upgrade of [AFTER_STOP, IN_PLACE, FROM_BACKUP]) describeFullHome("fdf4ef19", upgrade);
