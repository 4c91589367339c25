/**
 * Cell sets up a machine with another processor, however it was installed. The installations are of the commit HEAD.
 *
 * @network npm downloads the dependencies, and Cell the runtime for arm64.
 * @not in CI
 */
import { afterAll, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../lib/base/mod.ts";
import { run } from "../../harness/install_tool.ts";
import { Machine } from "../../harness/mod.ts";
import { bootEmulatedServer, lacksEmulatedServer } from "./emulated_server.ts";

const ROOT = join(import.meta.dir, "../../..");
const NPM_INSTALL = 'npm install -g --prefix "$1" --prefer-offline --no-audit --no-fund';
/** Scripts that run in a fresh clone, and install into the prefix $1. */
const INSTALLS = {
  "a git URL": `${NPM_INSTALL} "git+file://$PWD"`,
  "npm pack": `npm pack && ${NPM_INSTALL} ./cell-*.tgz`,
  "make install": 'make install PREFIX="$1"',
};

/** All installations contain the same program, so they share the cached binary in this home. */
const laptop = new Machine();
let isCached = false;
afterAll(() => laptop[Symbol.asyncDispose]());

test.skipIf(lacksEmulatedServer()).each(Object.entries(INSTALLS))("installed from %s", async (_, script) => {
  await using prefix = new Machine();
  const clone = join(prefix.folder, "clone");
  await run(["git", "clone", "--quiet", ROOT, clone], prefix.folder);
  await run(["sh", "-c", script, "-", prefix.folder], clone);
  rmSync(clone, { recursive: true });

  await using disk = new Machine();
  using ssh = await bootEmulatedServer(disk);
  // The user's own variables may configure the way to npm.
  const env = { ...process.env as Record<string, string>, CELL_HOME: laptop.home, ...ssh.env };
  const options = { command: [join(prefix.folder, "bin/cell")], env };
  const { stdout, stderr } = await laptop.cell(["setup", "root@vps"], options);
  expect(stderr, stdout).toContain("done: Cell runs on root@vps");
  expect(stderr).toContain("(linux-arm64)");
  expect(stderr.includes("making the binary")).toBe(!isCached);
  if (isCached) return;
  isCached = true;
  const upgrade = await laptop.cell(["upgrade", "--remote", "root@vps"], options);
  expect(upgrade.stdout, upgrade.stderr).toBe("board: current\n");
}, 15 * MINUTE);
