import { setDefaultTimeout } from "bun:test";
import { testRollingUpgrade } from "../previous/rolling_upgrade.ts";
import { BUILD_MS_MAX, NEWEST_RELEASE } from "../previous/released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

testRollingUpgrade(NEWEST_RELEASE);
