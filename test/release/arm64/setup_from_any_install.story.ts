/**
 * Cell sets up a machine with another processor, however it was installed. The installations are of the commit HEAD.
 *
 * @network npm downloads the dependencies, and Cell the runtime for arm64.
 * @not in CI
 */
import { expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { run } from "../../harness/install_tool.ts";
import { type Finished, Machine } from "../../harness/mod.ts";
import { bootEmulatedServer, lacksEmulatedServer } from "./emulated_server.ts";

const ROOT = join(import.meta.dir, "../../..");
const FROM_GIT_URL = 'npm install -g --prefix "$1" --prefer-offline --no-audit --no-fund "git+file://$PWD"';
const BY_MAKE = 'make install PREFIX="$1"';

/** Runs a script in a fresh clone, which installs into the prefix $1. Removes the clone, and returns the command's path. */
async function install(script: string, prefix: string): Promise<string> {
  const clone = join(prefix, "clone");
  await run(["git", "clone", "--quiet", ROOT, clone], ROOT);
  await run(["sh", "-c", script, "-", prefix], clone);
  rmSync(clone, { recursive: true });
  return join(prefix, "bin/cell");
}

test.skipIf(lacksEmulatedServer())(
  "npm's installation sets the server up, and make's has the same program",
  async () => {
    await using laptop = new Machine();
    const fromGitUrl = await install(FROM_GIT_URL, join(laptop.folder, "npm"));
    const byMake = await install(BY_MAKE, join(laptop.folder, "make"));
    await using disk = new Machine();
    using ssh = await bootEmulatedServer(disk);
    // The user's own variables may configure the way to npm.
    const env = { ...process.env as Record<string, string>, CELL_HOME: laptop.home, ...ssh.env };
    const cell = (path: string, ...args: string[]): Promise<Finished> => laptop.cell(args, { command: [path], env });

    const { stdout, stderr } = await cell(fromGitUrl, "setup", "root@vps");
    expect(stderr, stdout).toContain("done: Cell runs on root@vps");
    expect(stderr).toContain("(linux-arm64)");
    expect(stderr).toContain("making the binary");

    // The home's cache has the binary under the hash of its program.
    const upgrade = await cell(byMake, "upgrade", "--remote", "root@vps");
    expect(upgrade.stdout, upgrade.stderr).toBe("board: current\n");
    expect(upgrade.stderr).not.toContain("making the binary");
  },
  15 * MINUTE,
);
