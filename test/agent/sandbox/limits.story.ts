import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import type { InstanceSandbox } from "../../../lib/service/agent_api/mod.ts";
import { MIB } from "../../../lib/base/mod.ts";
import { allPids } from "../../../lib/host/sys/mod.ts";
import { until } from "../../harness/mod.ts";
import { isAlive, NodeMachine } from "../harness/mod.ts";
import { deployWith } from "./greedy_service.ts";
import { lacksLevel, LEVELS } from "./skip_unsupported_levels.ts";

// The agent of `cell up` shares the control group of this test, so it keeps the limits itself on every machine.
const LIMITS = 'memory = "128MB"\ncpu = "50%"\nprocesses = 64';

let machine: NodeMachine;
beforeAll(async () => {
  machine = await NodeMachine.up();
  await machine.deploy("neighbour", "export function pid(): number { return process.pid; }");
});
afterAll(() => machine[Symbol.asyncDispose]());

/** The `sleep`s that work in a service's data folder. */
function sleepersOf(service: string): number[] {
  const folder = realpathSync(join(machine.home, "data", service));
  return allPids().filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/comm`, "utf8") === "sleep\n" && realpathSync(`/proc/${pid}/cwd`) === folder;
    } catch {
      // It has ended, or is another user's.
      return false;
    }
  });
}

/** Makes a call that takes too much, and waits for the next instance. */
async function exceed(service: string, call: string[], reason: RegExp): Promise<void> {
  const [before] = await machine.untilUp(service, 1);
  const log = async () => (await machine.ok(["logs", service])).stdout;
  const told = (await log()).length;
  await machine.cell(["call", service, ...call]);
  await machine.untilInstances(service, "a new worker", ([one]) => one?.state === "up" && one.pid !== before!.pid);
  expect((await log()).slice(told)).toMatch(reason);
  await until(() => !sleepersOf(service).some(isAlive), "its children to end");
}

for (const level of LEVELS) {
  const story = test.concurrent.skipIf(lacksLevel(level));

  story(`under ${level} a service over its memory is restarted with that reason`, async () => {
    const name = `memory-${level}`;
    const neighbour = await machine.call<number>("neighbour", "pid");
    const deployed = await deployWith(machine, name, `sandbox = "${level}"\n${LIMITS}`);
    expect(deployed).toMatchObject({ exit: 0, stderr: expect.stringContaining("CPU is not limited") });
    expect(await machine.call<number>(name, "take", "40")).toBe(40);

    const { stdout, stderr } = await machine.ok(["ps", "--wide", name]);
    expect(stdout.replace(/ +/g, " "))
      .toContain(` ${level} own all 128 MiB (watched), 50% CPU (not kept), 64 processes (watched)\n`);
    expect(stderr).toContain(`${name}@1: CPU is not limited`);

    await exceed(name, ["take", "400"], /killed for using \d+ MiB, over its memory limit of 128 MiB/);
    await exceed(name, ["takeInChildren", "10"], /over its memory limit of 128 MiB/);
    expect(await machine.call<number>("neighbour", "pid")).toBe(neighbour);
  });

  story(`under ${level} a service that forks without end is ended with all that it has started`, async () => {
    const name = `forks-${level}`;
    expect((await deployWith(machine, name, `sandbox = "${level}"\nprocesses = 24`)).exit).toBe(0);
    expect(await machine.call<string>(name, "fork", "23")).toBe("started");
    await exceed(name, ["fork", "1"], /killed for having 25 processes, over its limit of 24/);
    await exceed(name, ["forkDaemons", "40"], /over its limit of 24/);
  });
}

test("a limit that the machine cannot keep refuses a deploy under required", async () => {
  const { exit, stderr } = await deployWith(machine, "strict", `sandbox = "required"\n${LIMITS}`);
  expect(exit).not.toBe(0);
  expect(stderr).toMatch(/sandbox = "required"(, but CPU is not limited| needs bubblewrap)/);
  expect(await machine.instances("strict")).toEqual([]);
});

test("limits hold without a sandbox, and under the next agent", async () => {
  expect((await deployWith(machine, "adopted", 'sandbox = "off"\nmemory = "128MB"')).exit).toBe(0);
  const [pid] = await machine.pids("adopted");
  const memoryOf = async (...options: string[]) =>
    (await machine.json<{ sandbox: InstanceSandbox }[]>(["ps", "adopted", "--wide", "--json", ...options]))[0]!.sandbox
      .memoryBytes;
  const agent = (await machine.status()).pid;
  process.kill(agent, "SIGKILL");
  await until(() => !isAlive(agent), "the agent to end");
  await until(async () => (await memoryOf())?.keeper === "nobody", "ps to say that nobody watches");

  await machine.ok(["up"]);
  expect((await machine.untilUp("adopted", 1))[0]!.pid).toBe(pid!);
  expect(await memoryOf("--all")).toEqual({ value: 128 * MIB, keeper: "agent" });
  await exceed("adopted", ["take", "400"], /over its memory limit of 128 MiB/);

  const findings = await machine.json<{ name: string }[]>(["doctor", "--json"]);
  expect(findings.find(({ name }) => name === "limits"))
    .toMatchObject({ status: "warn", found: expect.stringContaining("the agent watches memory, CPU is not limited") });
});
