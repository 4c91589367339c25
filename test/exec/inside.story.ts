/** `cell exec` beside and inside the instance of a program, in each kind of sandbox. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import { canMount } from "../../lib/host/sys/mod.ts";
import { postgresFolder } from "../data/databases/tools.ts";
import { UserNode } from "./user_node.ts";

const isSkipped = lacksTools("bwrap", "ip", "setpriv", "pg_ctlcluster") ||
  (!canMount() && skipsWithout("root that may mount"));
const REFUSAL = /lock file "postmaster.pid" already exists|shared memory block .* is still in use/;
const RELOADING =
  "trap 'echo reloaded >>events' HUP; echo $$ >pid; echo own >$TMPDIR/note; while :; do sleep 0.1; done";

describe.skipIf(isSkipped).each([0, 65534])("with an agent of user %d", (uid) => {
  let node: UserNode;
  const inside = (service: string, script: string): Promise<string> =>
    node.ok("exec", service, "--inside", "--", "sh", "-ec", script);
  const program = (script: string, more: string): string =>
    `[cell]\ncommand = ${JSON.stringify(["sh", "-c", script])}\n${more}`;

  beforeAll(async () => {
    node = new UserNode(uid);
    await node.up();
  });
  afterAll(() => node[Symbol.asyncDispose]());

  test.each([
    ["plain", '[cell.env]\nTMPDIR = "."'],
    ["capsid", "[cell.capsid]"],
    ["open", '[cell.capsid]\nsandbox = "off"\n[cell.env]\nTMPDIR = "."'],
    ["closed", '[cell.capsid]\nnetwork = "cluster"'],
  ])("--inside signals the program of %s and ends with it, and another command goes on", async (name, settings) => {
    await node.deploy(name, program(RELOADING, settings));
    expect(await inside(name, "kill -HUP $(cat pid); until cat events; do sleep 0.1; done; cat $TMPDIR/note"))
      .toBe("reloaded\nown");
    const within = await node.startScript([name, "--inside"], "echo ready; sleep 999");
    const beside = await node.startScript([name], "trap 'exit 9' TERM; echo ready; sleep 999 & wait");
    await node.ok("restart", name);
    expect([await within.exited(), within.stderr]).toEqual([137, expect.stringMatching(/@\d+ has ended/)]);
    expect(await inside(name, "kill -0 $(cat pid); id -u")).toBe(String(uid));
    beside.signal("SIGTERM");
    expect(await beside.exited()).toBe(9);
  });

  test("a command inside a capsid has no more rights than the program", async () => {
    expect(await inside("capsid", "grep -E '^(CapEff|CapPrm|NoNewPrivs|Seccomp):' /proc/self/status; ls /proc/self/fd"))
      .toMatch(/^CapPrm:\t0+\nCapEff:\t0+\nNoNewPrivs:\t1\nSeccomp:\t2\n0\n1\n2\n3$/);
    // The link of a process that was started from outside would lead to a writable mount.
    await expect(inside("capsid", "chmod --reference=/proc/$PPID/exe /proc/$PPID/exe")).rejects.toThrow(
      /Read-only file system|Operation not permitted/,
    );
    await expect(inside("capsid", `cat ${node.machine.home}/state.db`)).rejects.toThrow("No such file");
  });

  test("--inside is refused without an instance, and in a capsid under Landlock", async () => {
    await node.ok("stop", "capsid");
    await expect(inside("capsid", "true")).rejects.toThrow("no instance of capsid runs");
    await node.deploy("locked", program(RELOADING, '[cell.capsid]\nsandbox = "landlock"'));
    await expect(inside("locked", "true")).rejects.toThrow("needs bubblewrap");
  });

  // PostgreSQL does not run as root.
  if (uid === 0) return;

  test.each([
    ["pg-plain", ""],
    ["pg-capsid", "[cell.capsid]"],
    ["pg-copied", "[cell.capsid]\n[cell.data]\nopen_files = true"],
  ])("%s refuses a second PostgreSQL, also from a command that is older than its instance", async (name, settings) => {
    const bin = postgresFolder();
    // The server gets a high pid. A low one exists in a command's sandbox too, and would keep the lock by chance.
    const start = `for count in $(seq 200); do /bin/true; done
      [ -e db ] || ${bin}/initdb -N -D db --locale=C -U postgres
      ${bin}/postgres -D db -h $HOST -p $PORT -k ""; exit`;
    await node.deploy(name, program(start, `stop_signal = "SIGINT"\n[cell.tcp]\n${settings}`));
    const second = `${bin}/postgres --single -D db postgres </dev/null`;
    await expect(node.ok("exec", name, "--", "sh", "-c", second)).rejects.toThrow(REFUSAL);
    await expect(inside(name, second)).rejects.toThrow(REFUSAL);
    expect(await inside(name, `${bin}/pg_ctl -D db reload`)).toBe("server signaled");
    const older = await node.startScript([name], `echo ready; until [ -e go ]; do sleep 0.1; done; ${second}`);
    await node.ok("restart", name);
    writeFileSync(join(node.machine.home, "data", name, "go"), "");
    expect([await older.exited(), older.stderr]).toEqual([1, expect.stringMatching(REFUSAL)]);
  });
});
