import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "../previous/full_home.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE } from "../previous/released_binary.ts";
import { AFTER_STOP } from "../previous/upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

describeFullHome(NEWEST_RELEASE, AFTER_STOP);
