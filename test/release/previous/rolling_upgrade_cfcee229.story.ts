import { setDefaultTimeout } from "bun:test";
import { testRollingUpgrade } from "./rolling_upgrade.ts";
import { BUILD_MS_MAX } from "./released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

testRollingUpgrade("cfcee229");
