/** Scaling by load on one node. The services report their demand as a custom metric, so that a busy machine does not change it. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ScalingReport } from "../../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import { until } from "../../harness/mod.ts";
import { NodeMachine } from "../../agent/harness/mod.ts";

let machine: NodeMachine;

beforeAll(async () => {
  machine = await NodeMachine.up();
});
afterAll(async () => {
  await machine[Symbol.asyncDispose]();
});

const PLAIN = `export function ping(): string { return "pong"; }`;
const BACKLOG = 'metric = "backlog"\nmetric_target = 10';

/** Writes a folder with a service and its `[cell.biology]`; returns the arguments that deploy it. */
function deployment(name: string, biology: string, source = PLAIN): string[] {
  const shared = dirname(machine.write("shared/.keep", ""));
  machine.write(`${name}/cell.toml`, `[cell.biology]\n${biology}\n[cell.capsid]\nread = ["${shared}"]\n`);
  return ["deploy", machine.write(`${name}/${name}.ts`, source)];
}

/** A service whose every instance reports the number in the file NAME.backlog. */
function queue(name: string, backlog: string): string {
  return `import { readFileSync } from "node:fs";
export function backlog(): number { return Number(readFileSync(${
    JSON.stringify(machine.write(`shared/${name}.backlog`, backlog))
  }, "utf8")); }`;
}

async function untilReport(service: string, condition: (report: ScalingReport) => boolean): Promise<ScalingReport> {
  await using nucleus = await connectToAgent();
  let last: ScalingReport | undefined;
  await until(async () => condition(last = await nucleus.scaling(service)), () => `more than ${Bun.inspect(last)}`);
  return last!;
}

test.concurrent("a custom metric grows a service; a count fixes the number and --auto frees it", async () => {
  await machine.ok(deployment("jobs", `${BACKLOG}\nmax_replicas = 3`, queue("jobs", "100")));
  const instances = await machine.untilUp("jobs", 3);
  expect(instances.map(({ load }) => load?.calls ?? 0)).toEqual([0, 0, 0]);
  await untilReport("jobs", ({ shares, gauges }) => shares[0]?.serving === 3 && gauges[0]!.text.endsWith("of 10"));
  const { stdout } = await machine.ok(["scale", "jobs", "--why"]);
  expect(stdout).toStartWith("jobs: wanted 3, by its load: 1 to 3");
  expect(stdout).toMatch(/backlog [\d.]+ of 10[^]*\ntest +3 [^]*AGO +FROM +TO +REASON\n.* 1 +[23] +backlog/);
  expect((await machine.status()).services.find(({ name }) => name === "jobs")).toMatchObject({ replicas: 3, up: 3 });

  expect((await machine.ok(["scale", "jobs", "2"])).stderr).toContain("cell scale jobs --auto");
  await untilReport("jobs", ({ shares }) => shares[0]?.serving === 2);
  expect(await machine.json(["scale", "jobs", "--why", "--json"])).toMatchObject({ mode: "fixed", wanted: 2 });
  expect((await machine.ok(["scale", "jobs", "--auto"])).stderr).toBe("jobs follows its load: 1 to 3\n");
  await machine.untilUp("jobs", 3);
});

test.concurrent("a metric that fails is unknown, and --why says so", async () => {
  await machine.ok(deployment("vague", BACKLOG, queue("vague", "many")));
  const { notes, wanted } = await untilReport("vague", ({ notes }) => notes.length > 1);
  expect(notes).toContain("backlog is unknown: it returned NaN");
  expect(wanted).toBe(1);
});

test.concurrent("calls in flight grow a service, and no call fails", async () => {
  const source = `export async function wait(): Promise<number> { await Bun.sleep(200); return process.pid; }`;
  await machine.ok(deployment("waits", 'in_flight_target = 2\np99_target = "1ms"\nmax_replicas = 2', source));
  const client = await machine.connect("waits");
  const pids = new Set<unknown>();
  await Promise.all(
    Array.from(
      { length: 8 },
      () => until(async () => pids.add(await client.call("wait", [])).size > 1, "a second pid"),
    ),
  );
  const { gauges } = await untilReport("waits", () => true);
  expect(gauges.find(({ metric }) => metric === "p99")!.measured).toBeGreaterThanOrEqual(200);
});

test.concurrent("a scaled service falls asleep by idle_after, and a burst wakes several instances", async () => {
  const source = `await Bun.sleep(300);\n${PLAIN}`;
  await machine.ok(deployment("naps", 'in_flight_target = 2\nmin_replicas = 0\nidle_after = "1s"', source));
  await machine.untilUp("naps", 0);
  await using nucleus = await connectToAgent();
  await Promise.all(Array.from({ length: 6 }, () => nucleus.activate("naps")));
  expect((await nucleus.scaling("naps")).decisions).toContainEqual(
    expect.objectContaining({ to: 3, reason: "5 callers wait" }),
  );
  await machine.untilUp("naps", 0);
});

test.concurrent("shrinking lets a call finish that outlasts the time for draining", async () => {
  const gate = join(machine.folder, "shared/long.gate");
  const source = `import { existsSync } from "node:fs";
export async function hold(): Promise<string> {
  console.log("holding");
  while (!existsSync(${JSON.stringify(gate)})) await Bun.sleep(50);
  return "done";
}`;
  await machine.ok(deployment("long", "rps_target = 5", source));
  const untilLogged = (text: string) =>
    until(async () => (await machine.ok(["logs", "long"])).stdout.includes(text), text);
  const call = machine.cell(["call", "long", "hold", "--timeout", "5m"]);
  await untilLogged("holding");
  await machine.ok(["scale", "long", "0", "--detach"]);
  await untilLogged("the calls of this instance get more time");
  writeFileSync(gate, "");
  expect(await call).toMatchObject({ exit: 0, stdout: expect.stringContaining("done") });
});

test.concurrent("a deploy says that the load decides, and a cell.toml without targets removes them", async () => {
  const args = deployment("drops", `${BACKLOG}\ncpu_target = "90%"\nmax_replicas = 2`, queue("drops", "100"));
  await machine.ok(args);
  await machine.untilUp("drops", 2);
  expect((await machine.ok([...args, "-i", "1"])).stderr).toContain("To fix the number: cell scale drops 1");
  expect((await machine.ok([...deployment("drops", ""), "--force"])).stderr).toContain("no longer follows its load");
  await machine.untilUp("drops", 1);
  expect(await untilReport("drops", () => true)).toMatchObject({ mode: "manual" });
});

test.concurrent("a timetable raises the minimum", async () => {
  await machine.ok(deployment("shift", 'min_replicas_at = { "Mon-Sun" = 2 }'));
  await machine.untilUp("shift", 2);
});

test.concurrent("the role reads and sets policies", async () => {
  await machine.ok(["deploy", "autoscaler"]);
  await machine.deploy("plain", PLAIN);
  const refused = await machine.cell(["scale", "plain", "--auto"]);
  expect([refused.exit, refused.stderr]).toEqual([1, expect.stringContaining("it has no target")]);
  const policy = {
    cell_name: "plain",
    min_instances: 2,
    max_instances: 20,
    target_cpu: 70.0,
    target_memory_mb: 512,
    target_latency_ms: 100,
    cooldown_secs: 90,
  };
  const role = await machine.connect("autoscaler");
  expect(await role.call("registerPolicy", [policy])).toEqual(policy);
  expect(await machine.call<object>("autoscaler", "policy", "plain")).toEqual(policy);
  await machine.untilUp("plain", 2);
  expect(await role.call("status", ["plain"])).toMatchObject({ mode: "auto", wanted: 2 });
  await expect(role.call("registerPolicy", [{ ...policy, target_cpu: 0 }])).rejects.toThrow(
    "target_cpu: expected percent",
  );
  await expect(role.call("policy", ["plane"])).rejects.toThrow("plain");
});

test.concurrent("rules that cannot hold are refused at deploy", async () => {
  const fat = `export const ballast = () => kept.length;\nconst kept = Buffer.alloc(64 * 2 ** 20, 1);`;
  const cases = [
    [
      deployment("lost", 'metric = "backlogs"\nmetric_target = 1', queue("lost", "1")),
      /metric: expected .*does not export.*backlog/,
    ],
    [deployment("texty", 'metric = "ping"\nmetric_target = 1'), /metric: expected .*"ping", which has another type/],
    [
      deployment("fat", 'memory_target = "32MB"', fat),
      /memory_target: expected more than the \d+ MiB of an idle instance/,
    ],
  ] as const;
  for (const [args, message] of cases) {
    const { exit, stderr } = await machine.cell([...args]);
    expect(exit).not.toBe(0);
    expect(stderr).toMatch(new RegExp(`cell.toml: \\[cell.biology\\] ${message.source}`));
  }
});

test("a new agent keeps the instances and the rules, and rm forgets the rules", async () => {
  machine.write("shared/jobs.backlog", "0");
  const pids = await machine.pids("jobs");
  const { pid } = await machine.status();
  process.kill(pid, "SIGKILL");
  await until(() => !existsSync(`/proc/${pid}/fd/0`), "the agent to end");
  await machine.ok(["up"]);
  await untilReport("jobs", ({ notes }) => notes.some((note) => note.includes("measuring has just begun")));
  expect(await machine.pids("jobs")).toEqual(pids);
  await machine.ok(["rm", "jobs"]);
  await machine.deploy("jobs", "export const ready = (): boolean => true;");
  await untilReport("jobs", ({ mode }) => mode === "manual");
});
