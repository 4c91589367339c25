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
FOLDER=$(dirname "$0")
cd "$CELL_HOME"
cell up >/dev/null 2>&1
# A measurement serves for a while, so each report waits for the folder that it is about.
report() {
  until cell health 2>&1 | grep -q "\${2:-}"; do :; done
  echo "$1: $(cell health 2>&1 | xargs)"; cell health >/dev/null 2>&1
}
fallocate -l 120m download
report "after a download"
fallocate -l 65m more
report "without room" "in more"
rm download more
mkdir small && (cd small && seq 1850 | xargs touch)
report "without inodes" "in small"
rm -r small
mkdir -p data/db && mount -t tmpfs -o size=100m tmpfs data/db && fallocate -l 91m data/db/table
report "on a service's own disk" "in data/db"
rm data/db/table
report "with room again"
for name in retired diary; do
  echo 'export function greet(): void {}' >"$FOLDER/$name.ts"
  cell deploy "$FOLDER/$name.ts" >/dev/null 2>&1
done
fallocate -l 100m data/retired/videos && fallocate -l 50m data/diary/pages
cell rm retired >/dev/null 2>&1
mkdir -p containers/diary && fallocate -l 35m containers/diary/app.log
report "with services" "in containers"
cell rm retired --delete-data --yes >/dev/null 2>&1
report "after the advice"
`;

test.skipIf(isSkipped)(
  "a disk with little room or few inodes warns and names what fills it, and the node stays healthy",
  async () => {
    await using machine = new CommandMachine();
    const path = machine.write("fill.sh", `exec unshare -Urm bash ${machine.write("steps.sh", SCRIPT)}\n`);
    const { exit, stdout, stderr } = await machine.script(path);
    expect(exit, stdout + stderr).toBe(0);
    expect(stdout.trim().split("\n")).toEqual([
      "after a download: healthy",
      expect.stringMatching(
        /^without room: .*has little room left: .* of 200.0 MiB are free. It holds 120.0 MiB in download, 65.0 MiB in more/,
      ),
      expect.stringMatching(/^without inodes: .* of 2000 inodes are free.* It holds 1,?851 files in small/),
      expect.stringMatching(
        /^on a service's own disk: .*data\/db has little room left.* It holds 91.0 MiB in data\/db/,
      ),
      "with room again: healthy",
      expect.stringContaining(
        "It holds 100.0 MiB in data/retired (of a removed service: cell rm retired --delete-data), " +
          "50.0 MiB in data/diary, 35.0 MiB in containers/diary (written by its image outside of volumes)",
      ),
      "after the advice: healthy",
    ]);
  },
);
