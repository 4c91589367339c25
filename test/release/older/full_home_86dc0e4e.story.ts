import { setDefaultTimeout } from "bun:test";
import { describeFullHome } from "../fixtures/full_home.ts";
import { BUILD_MS_MAX } from "../fixtures/released_binary.ts";
import { AFTER_STOP } from "../fixtures/upgrade_methods.ts";

setDefaultTimeout(BUILD_MS_MAX);

describeFullHome("86dc0e4e", AFTER_STOP);
