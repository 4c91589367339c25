import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { until } from "../../../../test/harness/until.ts";
import { MIB } from "../../../base/mod.ts";
import { lacksTools, skipsWithout } from "../../../base/testing/mod.ts";
import { commandOf } from "../../sys/mod.ts";
import type { ResourceLimits } from "../capsid_settings.ts";
import { type Delegation, delegationOf } from "./cgroup_delegation.ts";
import { InstanceCgroup, limitFiles, workerThreadsMax } from "./instance_cgroup.ts";
import { enforcersOf, unenforcedLimits } from "./enforcer_selection.ts";
import { LimitedWorker } from "./limited_worker.ts";
import { Limiter } from "./limiter.ts";

const ALL = ["memory", "cpu", "pids"] as const;
const LIMITS = { memoryBytes: 100 * MIB, cpuShare: 0.5, processes: 64 };

const scratch = mkdtempSync(join(tmpdir(), "cell-test-"));
afterAll(() => rmSync(scratch, { recursive: true }));

/** Plain files in the place of the kernel's. */
function folderWith(files: { [path: string]: string }, folder = mkdtempSync(`${scratch}/`)): string {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return folder;
}

function machineWith(path: string, pids: readonly number[], more: { [path: string]: string } = {}): string {
  const groupFiles = (folder: string) =>
    [["controllers", "cpu io pids"], ["subtree_control", ""], ["procs", pids.join("\n")]]
      .map(([name, text]) => [`sys/fs/cgroup${folder}/cgroup.${name}`, text]);
  const groups = Object.fromEntries([...groupFiles("/cell"), ...groupFiles(path)]);
  return folderWith({ [`proc/${process.pid}/cgroup`]: `0::${path}\n`, ...groups, ...more });
}

function limiterWith(delegation: Delegation, log: (line: string) => void = () => expect.unreachable()): Limiter {
  return new Limiter({ home: scratch, log, delegation });
}

const planOf = (limits: ResourceLimits, isRequired = false) =>
  ({ instance: "hello@1", level: "none", limits, isRequired }) as const;

test("limits become the files of cgroup v2", () => {
  expect(limitFiles(LIMITS, ALL)).toEqual({
    "memory.max": String(100 * MIB),
    "memory.high": String(90 * MIB),
    "memory.swap.max": "0",
    "memory.oom.group": "1",
    "cpu.max": "50000 100000",
    "pids.max": String(64 + workerThreadsMax()),
  });
  expect(limitFiles({ ...LIMITS, cpuShare: 0.001 }, ["cpu"])).toEqual({ "cpu.max": "1000 100000" });
  expect(limitFiles({}, ALL)).toEqual({});
});

test("the agent keeps memory and processes for missing controllers, and nobody keeps CPU", () => {
  expect(enforcersOf(["cpu", "pids"], true)).toEqual({ memoryBytes: "agent", cpuShare: "cgroup", processes: "cgroup" });
  expect(unenforcedLimits(LIMITS, enforcersOf(ALL))).toEqual([]);
  expect(unenforcedLimits(LIMITS, enforcersOf([], true))).toEqual([expect.stringMatching(/^CPU is not limited/)]);
  expect(unenforcedLimits(LIMITS, enforcersOf([], false))).toHaveLength(3);
});

test.each(["/cell", "/cell/agent"])("an agent alone in %s may divide /cell", (path) => {
  const root = machineWith(path, [process.pid]);
  expect(delegationOf(process.pid, scratch, root))
    .toEqual({ folder: join(root, "sys/fs/cgroup/cell"), controllers: ["cpu", "pids"] });
});

test("a group with another program, one that systemd manages, and version 1 are left alone", async () => {
  const problemOn = (root: string) => delegationOf(process.pid, scratch, root).problem;
  expect(problemOn(folderWith({ [`proc/${process.pid}/cgroup`]: "4:memory:/cell\n0::/\n" }))).toBe("absent");
  const terminal = "/user@1000.service/no-unit";
  expect(problemOn(machineWith(terminal, [process.pid], { "run/systemd/system/x": "" }))).toBe("not delegated");
  await using agent = Bun.spawn(["cat"], { stdin: "pipe", detached: true });
  await using other = Bun.spawn(["cat"], { stdin: "pipe", detached: true });
  // In the middle of its `exec`, a process has no command line, like one that is exiting.
  await until(() => commandOf(other.pid)[0] === "cat", "the other program to start");
  const root = machineWith("/cell", [agent.pid, other.pid], { [`proc/${agent.pid}/cgroup`]: "0::/cell\n" });
  expect(delegationOf(agent.pid, scratch, root).problem).toBe("shared");
});

test("the agent leaves its group before it hands controllers on, and only for a worker with limits", () => {
  const folder = folderWith({ "cgroup.procs": "4242\n", "cgroup.subtree_control": "" });
  const read = (...path: string[]) => readFileSync(join(...path), "utf8");
  const limiter = limiterWith({ folder, controllers: ALL });
  expect(limiter.start(planOf({}), (options) => ({ pid: 0, options })).options).toEqual({});
  expect(read(folder, "cgroup.subtree_control")).toBe("");

  const { cgroup = "" } = limiter.start(planOf(LIMITS, true), (options) => ({ pid: 0, ...options }));
  expect(read(folder, "agent/cgroup.procs")).toBe("4242");
  expect(read(folder, "cgroup.subtree_control")).toBe("+memory +cpu +pids");
  expect(read(cgroup, "cpu.max")).toBe("50000 100000");
  folderWith({ "cgroup.kill": "", "memory.events": "high 9\noom 1\noom_kill 3\n" }, cgroup);
  expect(limiter.end("hello@1", true)).toBe("killed for reaching its memory limit of 100 MiB ([cell.capsid] memory)");
  expect(read(cgroup, "cgroup.kill")).toBe("1");
});

test("the controllers of a unit are switched off when its agent dies", async () => {
  const folder = join(folderWith({ "cell.service/cgroup.subtree_control": "+memory" }), "cell.service");
  const read = () => readFileSync(join(folder, "cgroup.subtree_control"), "utf8");
  const agent = `
    import { guardRestart } from ${JSON.stringify(join(import.meta.dir, "systemd_restart_guard.ts"))};
    guardRestart(${JSON.stringify(folder)}, ["memory", "pids"]);
    process.kill(process.pid, "SIGKILL");`;
  await Bun.spawn([process.execPath, "--eval", agent]).exited;
  expect(await until(() => read().startsWith("-") && read(), "the guard")).toBe("-memory -pids\n");
});

test.skipIf(lacksTools("setpriv") || process.geteuid!() !== 0 && skipsWithout("root"))(
  "the controllers stay on when an agent with a capability executes its new binary",
  async () => {
    const folder = join(folderWith({ "cell.service/cgroup.subtree_control": "+memory" }), "cell.service");
    const untilGuardEnds = `import { allPids, processEntry } from "../../sys/mod.ts";
    while (allPids().map(processEntry).some((one) => one?.parent === process.pid && !one.isZombie)) await Bun.sleep(5);`;
    const agent = `import { execute, withholdLowPorts, withLowPorts } from "../../sys/mod.ts";
    import { guardRestart } from "./systemd_restart_guard.ts";
    withholdLowPorts();
    guardRestart(${JSON.stringify(folder)}, ["memory"]);
    const command = [process.execPath, "--eval", ${JSON.stringify(untilGuardEnds)}];
    withLowPorts(() => execute({ command, env: {}, ignoredSignals: [], heldSignals: [] }));`;
    const capabilities = "+net_bind_service,+dac_override";
    await Bun
      .$`setpriv --securebits=+noroot --inh-caps=${capabilities} --ambient-caps=${capabilities} ${process.execPath} --eval ${agent}`
      .cwd(import.meta.dir);
    expect(readFileSync(join(folder, "cgroup.subtree_control"), "utf8")).toBe("+memory");
  },
);

test("a group that cannot be divided is told, and then a required CPU limit refuses the start", () => {
  const lines: string[] = [];
  const folder = join(folderWith({ file: "" }), "file");
  const limiter = limiterWith({ folder, controllers: ALL }, (line) => lines.push(line));
  expect(() => limiter.start(planOf(LIMITS, true), () => expect.unreachable()))
    .toThrow('sandbox = "required", but CPU is not limited');
  expect(lines).toEqual([expect.stringMatching(/^warn: dividing .*ENOTDIR/)]);
});

test("a group that stays throttled above memory.high is killed, and one that only gives its cache back is not", () => {
  const endAfterPolls = (currentBytes: number): string | undefined => {
    const group = InstanceCgroup.create(scratch, "hello@1");
    const worker = new LimitedWorker(planOf(LIMITS), enforcersOf(ALL), group, undefined);
    for (const second of [3, 6, 9]) {
      const files = {
        "memory.high": `${90 * MIB}`,
        "memory.current": `${currentBytes}`,
        "memory.events": `high ${second}\n`,
      };
      folderWith(files, group.folder);
      worker.poll(second * 1000);
    }
    return worker.end(false);
  };
  expect(endAfterPolls(95 * MIB)).toContain("memory limit of 100 MiB");
  expect(endAfterPolls(90 * MIB)).toBeUndefined();
});
