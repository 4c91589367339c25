import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../test/harness/until.ts";
import { HAS_NAMESPACES, Isolation, removeAbandonedJobs } from "./isolation.ts";

const MARK = `agent-of-${process.pid}`;
/** Starts a process in a group of its own, as `cell up` does, and hangs. */
const HANGING = ["bash", "-c", 'set -m; (exec -a "$MARK" bash -c "sleep 600; :") & wait'];
const OPTIONS = { env: { PATH: process.env["PATH"], MARK }, output: "inherit", needsNetwork: false } as const;
const MODES = HAS_NAMESPACES ? [true, false] : [false];

function isAgentRunning(): boolean {
  return Bun.spawnSync(["ps", "-A", "-o", "args="]).stdout.includes(`${MARK} -c`);
}

test.each(MODES)("the end of a job removes its detached processes and its files (namespaces: %p)", async (mode) => {
  const isolation = new Isolation(mode);
  isolation.spawn(HANGING, OPTIONS);
  await until(isAgentRunning, "the agent to start");
  await removeAbandonedJobs();
  expect([isAgentRunning(), existsSync(isolation.outside)]).toEqual([true, true]);
  await isolation[Symbol.asyncDispose]();
  expect([isAgentRunning(), existsSync(isolation.outside)]).toEqual([false, false]);
});

test.each(MODES)("the next run removes the job of a killed runner (namespaces: %p)", async (mode) => {
  const program = `import { Isolation } from "./isolation.ts";
    const isolation = new Isolation(${mode});
    console.log(isolation.outside);
    isolation.spawn(${JSON.stringify(HANGING)}, ${JSON.stringify(OPTIONS)});`;
  const runner = Bun.spawn([process.execPath, "-e", program], { cwd: import.meta.dir });
  await until(isAgentRunning, "the agent to start");
  runner.kill("SIGKILL");
  await runner.exited;
  if (mode) await until(() => !isAgentRunning(), "the kernel to end the agent");
  await removeAbandonedJobs();
  expect([isAgentRunning(), existsSync((await runner.stdout.text()).trim())]).toEqual([false, false]);
});

test.skipIf(!HAS_NAMESPACES)("a job has its own network, /tmp and /dev/shm", async () => {
  await using isolation = new Isolation();
  await isolation.spawn(["sh", "-c", "ip -brief link show up >/tmp/$MARK; touch /dev/shm/$MARK"], OPTIONS).exited;
  expect(readFileSync(join(isolation.outside, MARK), "utf8")).toMatch(/^lo .*\n$/);
  expect([`/tmp/${MARK}`, `/dev/shm/${MARK}`].filter((path) => existsSync(path))).toEqual([]);
});
