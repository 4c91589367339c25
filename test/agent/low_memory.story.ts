import { expect, onTestFinished, test } from "bun:test";
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { MIB } from "../../lib/base/mod.ts";
import { NodeMachine } from "./harness/mod.ts";

const LIMIT_BYTES = 192 * MIB;

/** A control group of its own with this limit; undefined where this process may not make one. */
function limitedGroup(): string | undefined {
  const name = `cell-test-${process.pid}`;
  for (const [parent, limit] of [["memory/", "memory.limit_in_bytes"], ["", "memory.max"]]) {
    const group = `/sys/fs/cgroup/${parent}${name}`;
    try {
      mkdirSync(group);
    } catch {
      continue;
    }
    try {
      writeFileSync(`${group}/${limit}`, String(LIMIT_BYTES));
      return group;
    } catch {
      rmdirSync(group);
    }
  }
  return undefined;
}

function canLimit(): boolean {
  const group = limitedGroup();
  if (group !== undefined) rmdirSync(group);
  return group !== undefined;
}

test.skipIf(!canLimit())("when memory is short, the agent lives and says what it means", async () => {
  const group = limitedGroup()!;
  onTestFinished(() => rmdirSync(group));
  await using machine = new NodeMachine();
  machine.write(
    "hungry.ts",
    `export function answer(): number { return 42; }
const eaten: Uint8Array[] = [];
export function eat(): void { for (;;) eaten.push(new Uint8Array(${4 * MIB}).fill(1)); }`,
  );
  const inGroup = { command: ["bash", "-c", `echo $$ > ${group}/cgroup.procs; exec "$@"`, "-", machine.binary] };
  expect(await machine.cell(["up"], inGroup)).toMatchObject({ exit: 0 });
  const deployed = await machine.cell(["deploy", "hungry.ts", "--instances", "40"]);
  expect(deployed.exit).toBe(1);
  const why = deployed.stderr.match(/could not be started: memory is short: \d+ of 192 MiB/g)!;
  // Twenty instances wait for the same: that is not said twenty times.
  expect(why.length).toBeWithin(1, 5);
  expect(readFileSync(`${group}/memory.${group.includes("/memory/") ? "oom_control" : "events"}`, "utf8")).toContain(
    "oom_kill 0",
  );
  expect((await machine.cell(["ps"])).stdout.match(/is down: could not be started: memory is short/g)).toHaveLength(1);
  expect((await machine.cell(["scale", "hungry", "1"])).exit).toBe(0);
  expect((await machine.cell(["call", "hungry", "eat"])).exit).not.toBe(0);
  expect((await machine.cell(["logs", "hungry"])).stdout).toContain("killed by the kernel, since memory was short");
  expect((await machine.cell(["call", "hungry", "answer"])).stdout).toBe("42\n");
});
