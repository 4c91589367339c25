/** @exclusive because the workers with leases survive the upgrade only if the new agent starts within seconds */
import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "./full_home.ts";
import { BUILD_MS_MAX } from "./released_binary.ts";
import { IN_PLACE } from "./upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

describeFullHome("86dc0e4e", IN_PLACE);
