/** @network Bun's runtime for musl comes from npm. */
import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { lacksBootstrap } from "../../harness/debian_root.ts";
import { run } from "../../harness/install_tool.ts";
import { Machine } from "../../harness/mod.ts";
import { MUSL_ROOT } from "./musl_root.ts";

const ROOT = join(import.meta.dir, "../../..");
const SCRIPT = `cell run hello.ts >/dev/null &
until cell call hello greet name=run 2>/dev/null; do kill -0 $!; done; kill $!; wait
cell up >&2; cell deploy hello.ts >&2; cell call hello greet name=agent; cell down >&2`;

const isSkipped = lacksBootstrap() || lacksTools("bwrap", "busybox") ||
  (!existsSync(join(MUSL_ROOT, "installed")) && skipsWithout("the system of test/release/musl/install_tools.ts"));

test.skipIf(isSkipped)(
  "the binary for musl serves a call, alone and under an agent, on a system without glibc",
  async () => {
    await using machine = new Machine();
    await run([process.execPath, "scripts/build.ts", join(machine.folder, "cell"), "linux-x64-musl"], ROOT);
    machine.write("hello.ts", "export const greet = (name: string): string => `Hello, ${name}!`;");
    const system = [
      [
        "bwrap",
        "--unshare-all",
        "--die-with-parent",
        "--proc",
        "/proc",
        "--dev",
        "/dev",
        "--tmpfs",
        "/tmp",
        "--dir",
        "/etc",
      ],
      ["bin", "lib", "usr"].flatMap((name) => ["--ro-bind", join(MUSL_ROOT, name), `/${name}`]),
      ["--bind", machine.folder, "/home", "--chdir", "/home"],
      ["--clearenv", "--setenv", "HOME", "/home", "--setenv", "PATH", "/home:/bin"],
    ].flat();
    expect(await run([...system, "sh", "-ec", SCRIPT], machine.folder)).toBe('"Hello, run!"\n"Hello, agent!"\n');
  },
);
