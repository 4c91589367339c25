/** @network Bun downloads its arm64 runtime from npm. */
import { expect } from "bun:test";
import { join } from "node:path";
import { IS_SOAK } from "../../../lib/base/testing/mod.ts";
import { Machine } from "../../harness/mod.ts";
import { EMULATOR, testEmulated } from "./emulator.ts";

const ROOT = join(import.meta.dir, "../../..");

testEmulated(
  "the arm64 binary runs a service and calls it, under emulation",
  async () => {
    await using machine = new Machine();
    const binary = join(machine.folder, "cell-arm64");
    const built = Bun.spawnSync([process.execPath, join(ROOT, "scripts/build.ts"), binary, "bun-linux-arm64"], {
      stderr: "pipe",
    });
    expect(built.success, built.stderr.toString()).toBe(true);

    const command = [...EMULATOR, binary];
    const file = machine.write("hello.ts", "export function greet(name: string) { return `Hello, ${name}!`; }\n");
    // The emulated compiler takes half a minute. Outside of `make soak` the native binary reads the types into the cache.
    if (!IS_SOAK) expect((await machine.cell(["describe", file])).exit).toBe(0);
    const service = machine.start(["run", file], { command });
    await service.serving();
    const called = await machine.cell(["call", "hello", "greet", "name=arm"], { command });
    expect(called).toMatchObject({ exit: 0, stdout: '"Hello, arm!"\n' });
    // The emulated and the native binary speak the same protocol.
    const native = await machine.cell(["call", "hello", "greet", "name=x64"]);
    expect(native).toMatchObject({ exit: 0, stdout: '"Hello, x64!"\n' });
  },
  600_000,
);
