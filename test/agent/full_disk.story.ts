import { expect, test } from "bun:test";
import { BINARY } from "../harness/mod.ts";
import { NodeMachine } from "./harness/mod.ts";

/** A file system of its own that is small enough to fill needs namespaces, which not every machine gives to everybody. */
const canMount = process.platform === "linux" &&
  Bun.spawnSync(["unshare", "-Urm", "mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", "/mnt"]).success;

/** One step per line of output, so that a failure says how far it came. */
const SCRIPT = `
set -u
fail() { echo "FAILED: $1"; cat err 2>/dev/null; cell down >/dev/null 2>&1; exit 1; }
mkdir -m 700 "$CELL_HOME" && mount -t tmpfs -o size=24m,mode=700 tmpfs "$CELL_HOME" || exit 77
cell up >/dev/null 2>err || fail up
cell deploy steady.ts --instances 2 >/dev/null 2>err || fail deploy
before=$(cell ps --json | grep -o '"pid": *[0-9]*')
dd if=/dev/zero of="$CELL_HOME/ballast" bs=64k >/dev/null 2>&1
dd if=/dev/zero of="$CELL_HOME/ballast2" bs=1 count=65536 >/dev/null 2>&1
echo "full: $(df --output=avail "$CELL_HOME" | tail -1)"
cell deploy other.ts >/dev/null 2>err && fail "a deploy on a full disk succeeded"
grep -qiE 'space|full|ENOSPC' err || fail "the error does not say what is wrong"
echo "refused"
for n in 1 2 3 4 5; do cell call steady say "line $n" >/dev/null 2>err || fail "a call failed"; done
cell scale steady 3 >/dev/null 2>err && echo "scaled" || echo "not scaled: $(head -1 err)"
[ "$(cell call steady answer 2>err)" = 42 ] || fail "a call failed after the scaling"
cell status >/dev/null 2>err || fail status
[ "$(cell health 2>err)" = healthy ] || fail "a full disk is no reason for a watchdog to reboot"
grep -q "^warn: the disk of $CELL_HOME is full" err || fail "health does not say that the disk is full"
rm "$CELL_HOME/ballast" "$CELL_HOME/ballast2"
cell deploy other.ts >/dev/null 2>err || fail "a deploy after there was room again"
[ "$(cell call other answer 2>err)" = 43 ] || fail "a call of the new service"
for pid in $(echo "$before" | tr -dc '0-9\\n'); do kill -0 "$pid" || fail "process $pid is gone"; done
cell scale steady 2 >/dev/null 2>err || fail "scaling after there was room again"
echo "kept"
cell down >/dev/null 2>err || fail down
dd if=/dev/zero of="$CELL_HOME/ballast" bs=4k >/dev/null 2>&1
cell up >/dev/null 2>err && fail "an agent started on a full disk"
grep -q "the disk of $CELL_HOME is full" err || fail "the start does not say which disk is full"
echo "done"
`;

/** Each round fills the disk again, as a program that logs without end would. */
const CRASH_SCRIPT = `
set -u
fail() { echo "FAILED: $1"; cat err 2>/dev/null; cell down >/dev/null 2>&1; exit 1; }
mkdir -m 700 "$CELL_HOME" && mount -t tmpfs -o size=24m,mode=700 tmpfs "$CELL_HOME" || exit 77
cell up >/dev/null 2>err && cell deploy steady.ts >/dev/null 2>err || fail deploy
for round in 1 2 3; do
  cat /dev/zero >>"$CELL_HOME/ballast" 2>/dev/null
  cell call steady crash >/dev/null 2>&1
  cat /dev/zero >>"$CELL_HOME/ballast" 2>/dev/null
  for _ in $(seq 300); do [ "$(cell call steady answer 2>err)" = 42 ] && continue 2; sleep 0.1; done
  fail "no instance after crash $round"
done
rm "$CELL_HOME/ballast"
cell down >/dev/null 2>err || fail down
echo "done"
`;

const READ_ONLY_SCRIPT = `
set -u
fail() { echo "FAILED: $1"; cat err 2>/dev/null; kill $agent; exit 1; }
cell up >/dev/null 2>err && cell deploy steady.ts >/dev/null 2>err || exit 1
agent=$(cell status --json | grep -o '"pid": *[0-9]*' | head -1 | tr -dc 0-9)
settings=$CELL_HOME/node.toml
mount --bind "$settings" "$settings" && mount -o remount,bind,ro "$settings" || exit 77
[ "$(cell health 2>err)" = healthy ] && [ ! -s err ] || fail "read-only settings make no read-only disk"
mount --bind "$CELL_HOME" "$CELL_HOME" && mount -o remount,bind,ro "$CELL_HOME" || exit 77
cd "$PWD"
[ "$(cell call steady answer 2>err)" = 42 ] || fail "a call failed"
cell ps >/dev/null 2>err && cell status >/dev/null 2>err || fail "what only reads failed"
[ "$(cell health 2>err)" = healthy ] || fail "a read-only disk is no reason for a watchdog to reboot"
grep -q "^warn: the disk of $CELL_HOME is read-only" err || fail "health does not say it"
cell down 2>err && fail "what could not be started again was stopped"
grep -q "kill $agent" err || fail "it is not said how to stop it all the same"
kill $agent
for _ in $(seq 300); do kill -0 $agent 2>/dev/null || break; sleep 0.1; done
kill -0 $agent 2>/dev/null && fail "the agent did not end"
cell ps >/dev/null 2>err || fail "looking at what has ended"
echo "done"
`;

test.skipIf(!canMount)(
  "a disk that turns read-only ends nothing that runs, and keeps nothing from ending",
  async () => {
    await using machine = new NodeMachine();
    machine.write("steady.ts", `export function answer(): number { return 42; }`);
    const script = machine.write("script.sh", `cell() { '${BINARY}' "$@"; }\n${READ_ONLY_SCRIPT}`);
    const { exit, stdout, stderr } = await machine.cell(["-Urm", "bash", script], { command: ["unshare"] });
    expect({ exit, stdout, stderr }).toEqual({ exit: 0, stdout: "done\n", stderr: "" });
  },
);

test.skipIf(!canMount)("a full disk gives errors and stops nothing that runs", async () => {
  await using machine = new NodeMachine();
  machine.write(
    "steady.ts",
    `export function answer(): number { return 42; }\nexport function say(text: string): void { console.log(text); }`,
  );
  machine.write("other.ts", `export function answer(): number { return 43; }`);
  const script = machine.write("script.sh", `cell() { '${BINARY}' "$@"; }\n${SCRIPT}`);
  const { exit, stdout, stderr } = await machine.cell(["-Urm", "bash", script], { command: ["unshare"] });
  expect({ exit, stdout, stderr }).toMatchObject({ exit: 0, stderr: "" });
  expect(stdout.split("\n")).toEqual(expect.arrayContaining(["refused", "kept", "done"]));
});

test.skipIf(!canMount)("an instance that crashes on a full disk starts again", async () => {
  await using machine = new NodeMachine();
  machine.write(
    "steady.ts",
    "export const answer = (): number => 42;\nexport const crash = (): void => process.exit(1);",
  );
  const script = machine.write("script.sh", `cell() { '${BINARY}' "$@"; }\n${CRASH_SCRIPT}`);
  const { exit, stdout, stderr } = await machine.cell(["-Urm", "bash", script], { command: ["unshare"] });
  expect({ exit, stdout, stderr }).toEqual({ exit: 0, stdout: "done\n", stderr: "" });
});
