import { test } from "bun:test";
import { lacksTools } from "../../../lib/base/testing/mod.ts";

/** The emulator. */
export const PROGRAM = "/usr/bin/qemu-aarch64-static";
/** The folder whose `lib` has the C library for arm64. */
export const LIBRARIES = "/usr/aarch64-linux-gnu";

/** The command that runs an arm64 program on another processor, some twenty times slower. */
export const EMULATOR: readonly string[] = [PROGRAM, "-L", LIBRARIES];

/** Whether the tests that need the emulator are skipped. */
export function lacksEmulator(): boolean {
  return lacksTools(PROGRAM, LIBRARIES);
}

/** A test that needs the emulator. Under CI=true it has to be there; elsewhere its absence is a skip. */
export const testEmulated = test.skipIf(lacksEmulator());
