import { expect, test } from "bun:test";
import { BINARY } from "../harness/mod.ts";
import { NodeMachine } from "./harness/mod.ts";

/** A mount of a test's own needs namespaces, which not every machine gives to everybody. */
const canMount = process.platform === "linux" &&
  Bun.spawnSync(["unshare", "-Urm", "mount", "-t", "tmpfs", "tmpfs", "/mnt"]).success;

const NOTES = `import { appendFileSync, readFileSync } from "node:fs";
export function add(text: string): void { appendFileSync("notes.txt", text); }
export function list(): string { return readFileSync("notes.txt", "utf8"); }
`;

/** `$1` is the mount point. */
const SCRIPT = `
set -u
cell() { '${BINARY}' "$@"; }
fail() { echo "FAILED: $1"; cat err; cell down >/dev/null 2>&1; exit 1; }
cell init >/dev/null 2>err && mkdir -p disk "$1" && mount -t tmpfs -o mode=700 tmpfs disk && mount --bind disk "$1" || fail mount
cell up >/dev/null 2>err && cell deploy notes.ts >/dev/null 2>err && cell call notes add one 2>err || fail deploy
cell down >/dev/null 2>err && umount "$1" && cell up >/dev/null 2>err || fail reboot
cell call notes add lost --timeout 2s 2>err && fail "a write went to the empty mount point"
cell health >err 2>&1 && fail "the node is healthy without its disk"
grep -q "$1, which is not mounted" err || fail "health does not name the disk"
mount --bind disk "$1"
for _ in $(seq 300); do cell call notes list 2>err && break; sleep 0.1; done
cell down >/dev/null 2>err
`;

test.skipIf(!canMount).concurrent.each(["data", "data/notes"])(
  "a service waits for the disk at %s that is mounted after the agent has started",
  async (folder) => {
    await using machine = new NodeMachine();
    machine.write("notes.ts", NOTES);
    const args = ["-Urm", "bash", machine.write("script.sh", SCRIPT), `${machine.home}/${folder}`];
    const { exit, stdout } = await machine.cell(args, { command: ["unshare"] });
    expect({ exit, stdout }).toEqual({ exit: 0, stdout: '"one"\n' });
  },
);
