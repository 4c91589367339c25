import { expect, test } from "bun:test";
import { skipsWithout } from "../../lib/base/testing/mod.ts";
import { CommandMachine } from "../harness/mod.ts";

/** A small file system of its own needs namespaces, which not every machine gives to everybody. */
const canMount = (): boolean =>
  Bun.spawnSync(["unshare", "-Urm", "mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", "/mnt"]).success;
const isSkipped = process.platform !== "linux" || (!canMount() && skipsWithout("a user namespace that may mount"));

const SCRIPT = `
set -eu
trap 'cell down >/dev/null 2>&1' EXIT
mkdir -m 700 "$CELL_HOME"
mount -t tmpfs -o size=200m,nr_inodes=2000,mode=700 tmpfs "$CELL_HOME"
cd "$CELL_HOME"
cell up >/dev/null 2>&1
report() { echo "$1: $(cell health 2>&1 | xargs)"; cell health >/dev/null 2>&1; }
fallocate -l 120m download
report "after a download"
fallocate -l 65m more
report "without room"
rm download more
mkdir small && (cd small && seq 1850 | xargs touch)
report "without inodes"
rm -r small
mkdir -p data/db && mount -t tmpfs -o size=100m tmpfs data/db && fallocate -l 91m data/db/table
report "on a service's own disk"
rm data/db/table
report "with room again"
`;

test.skipIf(isSkipped)("a disk with little room or few inodes warns, and the node stays healthy", async () => {
  await using machine = new CommandMachine();
  const path = machine.write("fill.sh", `exec unshare -Urm bash ${machine.write("steps.sh", SCRIPT)}\n`);
  const { exit, stdout, stderr } = await machine.script(path);
  expect(exit, stdout + stderr).toBe(0);
  expect(stdout.trim().split("\n")).toEqual([
    "after a download: healthy",
    expect.stringMatching(/^without room: .*has little room left: .* of 200.0 MiB are free/),
    expect.stringMatching(/^without inodes: .* of 2000 inodes are free/),
    expect.stringMatching(/^on a service's own disk: .*data\/db has little room left/),
    "with room again: healthy",
  ]);
});
