import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { noteMissing } from "../../../lib/base/testing/mod.ts";
import { MIB } from "../../../lib/base/mod.ts";
import { BINARY, until } from "../../harness/mod.ts";
import { NodeMachine } from "../harness/mod.ts";
import { deployWith } from "./greedy_service.ts";

/** Runs a command in a delegated group of its own, which systemd removes afterwards. */
const IN_SCOPE = [
  "systemd-run",
  process.geteuid?.() === 0 ? "--system" : "--user",
  "--quiet",
  "--scope",
  "-pDelegate=yes",
];
const CONTROLLERS = 'cat "/sys/fs/cgroup$(cut -d: -f3 /proc/self/cgroup)/cgroup.controllers"';

function whyNoDelegation(): string | undefined {
  if (!existsSync("/sys/fs/cgroup/cgroup.controllers")) return "this machine does not use cgroup v2";
  if (Bun.which("systemd-run") === null) return "there is no systemd to delegate a group";
  const offered = Bun.spawnSync([...IN_SCOPE, "sh", "-c", CONTROLLERS]).stdout.toString().split(/\s/);
  const missing = ["memory", "cpu", "pids"].filter((controller) => !offered.includes(controller));
  return missing.length === 0 ? undefined : `systemd delegates no ${missing.join(", ")} to this user`;
}

const whyNot = whyNoDelegation();
if (whyNot !== undefined) noteMissing(`a delegated control group (${whyNot})`);

describe.skipIf(whyNot !== undefined)("in a delegated control group", () => {
  let machine: NodeMachine;
  const groupOf = (pid: number): string =>
    join("/sys/fs/cgroup", readFileSync(`/proc/${pid}/cgroup`, "utf8").trim().slice("0::".length));
  const greedyGroup = async (): Promise<string> => groupOf((await machine.untilUp("greedy", 1))[0]!.pid!);
  const read = (group: string, file: string): string => readFileSync(join(group, file), "utf8").trim();

  beforeAll(async () => {
    machine = new NodeMachine();
    const bus = Object.entries(process.env).filter(([name]) =>
      /^(XDG_RUNTIME_DIR|DBUS_SESSION_BUS_ADDRESS)$/.test(name)
    );
    machine.start(["nucleus"], {
      command: [...IN_SCOPE, BINARY],
      env: Object.fromEntries(bus) as Record<string, string>,
    });
    await until(async () => (await machine.cell(["status"])).exit === 0, "the agent");
    await machine.deploy("neighbour", "export function pid(): number { return process.pid; }");
    const limits = 'memory = "128MB"\ncpu = "50%"\nprocesses = 8';
    const deployed = await deployWith(machine, "greedy", limits);
    expect(deployed).toMatchObject({ exit: 0, stderr: expect.not.stringContaining("not limited") });
  });
  afterAll(() => machine[Symbol.asyncDispose]());

  test("the agent moves into a leaf, and the instance gets a group with its limits", async () => {
    const group = await greedyGroup();
    const leaf = join(dirname(group), "agent");
    expect(basename(group)).toStartWith("greedy@1.");
    expect([(await machine.status()).pid, ...await machine.pids("neighbour")].map(groupOf)).toEqual([leaf, leaf]);
    expect(["memory.max", "memory.oom.group", "cpu.max"].map((file) => read(group, file)))
      .toEqual([String(128 * MIB), "1", "50000 100000"]);
    expect(Number(read(group, "memory.high")) / (128 * MIB)).toBeCloseTo(0.9);
    expect((await machine.ok(["ps", "--wide"])).stdout).toContain(
      "128 MiB (cgroup), 50% CPU (cgroup), 8 processes (cgroup)",
    );
    expect((await machine.cell(["doctor"])).stdout).toContain("cgroup v2 limits memory, CPU and processes");
  });

  test("a busy instance is throttled", async () => {
    const group = await greedyGroup();
    const throttles = (): number => Number(/nr_throttled (\d+)/.exec(read(group, "cpu.stat"))![1]);
    const before = throttles();
    await until(async () => (await machine.ok(["call", "greedy", "spin", "300"]), throttles() > before), "throttling");
  });

  test("forking ends in EAGAIN, and a restart leaves neither processes nor their group", async () => {
    const group = await greedyGroup();
    expect(await machine.call<string>("greedy", "fork", "7")).toBe("started");
    expect(await machine.call<string>("greedy", "fork", "100")).toBe("EAGAIN");
    await machine.ok(["restart", "greedy"]);
    await until(() => !existsSync(group), "the group to be removed");
  });

  test("an instance over its memory is restarted with that reason, and its neighbour goes on", async () => {
    const group = await greedyGroup();
    const neighbour = await machine.call<number>("neighbour", "pid");
    expect((await machine.cell(["call", "greedy", "take", "400"])).exit).not.toBe(0);
    await until(() => !existsSync(group), "the group to be removed");
    expect(await greedyGroup()).not.toBe(group);
    expect((await machine.ok(["logs", "greedy"])).stdout).toContain("killed for reaching its memory limit of 128 MiB");
    expect(await machine.call<number>("neighbour", "pid")).toBe(neighbour);
  });
});
