/** The parts with which tests intercept a program without the binary. */
import { join } from "node:path";

/** A command for `InterceptorPorts.launcher`. */
export const LAUNCHER: readonly string[] = [process.execPath, join(import.meta.dir, "launcher.ts")];
