/** A service with workflows scales to zero, and no wake-up is lost. A step reports to the test, since asking would wake it. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { InstanceStatus } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, QUICK_HEARTBEAT, TestCluster, until } from "../harness/mod.ts";

setDefaultTimeout(5 * MINUTE);

const heard: string[] = [];
const listener = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch: ({ url }) => new Response(String(heard.push(new URL(url).pathname.slice(1)))),
});

const TIMERS = `
import { method, signal, sleep, step } from "cell";
const tell = async (word: string): Promise<void> => void await fetch("${listener.url}" + word);
const go = signal<void>("go");
export const send = (id: string): Promise<void> => go.send(id);
export const timer = method({ shardBy: "id", workflow: true, retries: 0 }, async (id: string, ms: number): Promise<void> => {
  if (id === "signalled") await go.wait();
  else if (id === "slow") await step("work", async (): Promise<void> => { await tell("pid-" + process.pid); await Bun.sleep(ms); });
  else await sleep("pause", ms);
  await step("ring", async (): Promise<void> => {
    if (id === "bad") throw new Error("broken");
    await tell(id === "slow" ? "pid-" + process.pid : id);
  });
});
export const onPing = method({ on: "ping" }, async (): Promise<void> => void await timer("published", 0));
// The worker defers the handlers that process.on adds until it has stopped.
const onStop = (handle: () => void) => void Object.getPrototypeOf(process).on.call(process, "SIGTERM", handle);
/** Starts a run that no heartbeat can report, since the worker has been told to stop. */
export const startAtStop = (id: string): void => onStop(() => void timer(id, 2000));
export async function startAndDieAtStop(id: string): Promise<void> {
  onStop(() => process.kill(process.pid, "SIGKILL"));
  await timer(id, 6000);
}
`;

let cluster: TestCluster;
let nodes: ClusterNode[];
let owner: ClusterNode;

beforeAll(async () => {
  const options = { node: [QUICK_HEARTBEAT] };
  cluster = await TestCluster.start({ ann: options, bob: options, cid: options });
  nodes = [...cluster.nodes];
  const ann = cluster.node("ann");
  ann.write("timers/index.ts", TIMERS);
  ann.write("timers/cell.toml", '[cell.biology]\nmin_replicas = 0\nidle_after = "1s"\n[cell.data]\ncopies = 3\n');
  await ann.ok(["deploy", "./timers", "--yes"]);
  await ann.ok(["wait", "synced", "timers"]);
  owner = cluster.node((await ann.json<{ owner: string }>(["data", "timers", "--json"])).owner);
});
afterAll(async () => {
  await listener.stop();
  await cluster[Symbol.asyncDispose]();
});

function other(): ClusterNode {
  return nodes.find((node) => node !== owner)!;
}

async function untilAsleep(): Promise<void> {
  const isAsleep = async () =>
    !(await owner.ask<InstanceStatus[]>("instances")).some((one) => one.service === "timers");
  await until(isAsleep, "the service to scale to zero");
}

/** Another node learns a moment later that the service has woken or gone to sleep. */
async function untilHealth(exit: number, text: string): Promise<void> {
  let last = { exit: -1, stdout: "" };
  const holds = async (): Promise<boolean> =>
    (last = await other().cell(["health", "--all"])).exit === exit && last.stdout.includes(text);
  await until(holds, () => `cell health to exit with ${exit}: ${last.stdout}`);
}

async function untilHeard(word: string): Promise<void> {
  await until(() => heard.includes(word), `the step of ${word}`, 2 * MINUTE);
  expect(heard.filter((one) => one === word)).toEqual([word]);
}

async function startAndSleep(id: string, ms: number): Promise<void> {
  await other().ok(["call", "timers", "timer", id, String(ms)]);
  await untilAsleep();
}

test("a call from another node, a timer, a signal and an event wake the service", async () => {
  await untilAsleep();
  await untilHealth(0, "");
  await startAndSleep("far", 24 * 60 * MINUTE);
  await startAndSleep("near", 6000);
  await untilHeard("near");
  await startAndSleep("signalled", 0);
  await other().ok(["call", "timers", "send", "signalled"]);
  await untilHeard("signalled");
  await untilAsleep();
  await other().ok(["publish", "ping"]);
  await untilHeard("published");
});

test("a running step keeps the service awake", async () => {
  await other().ok(["call", "timers", "timer", "slow", "5000"]);
  await until(() => heard.filter((word) => word.startsWith("pid-")).length === 2, "both steps");
  expect(new Set(heard.filter((word) => word.startsWith("pid-"))).size).toBe(1);
});

test("a timer that begins with the stop rings, also if the worker is killed in its drain", async () => {
  for (const method of ["startAtStop", "startAndDieAtStop"]) {
    await owner.ok(["call", "timers", method, method]);
    await untilHeard(method);
  }
});

test("a failed run is reported while the service sleeps, and another node's command wakes it", async () => {
  await startAndSleep("bad", 0);
  await untilHealth(1, "1 run has failed");
  await other().ok(["runs", "timers", "bad", "--cancel"]);
  await untilAsleep();
  await untilHealth(0, "");
  expect((await other().ok(["history"])).stdout.match(/1 run cancelled/g)).toHaveLength(1);
});

test("a timer survives the agent's crash, and the loss of the owner", async () => {
  await startAndSleep("restarted", 8000);
  await owner.killAgent();
  await owner.up();
  await untilHeard("restarted");
  await other().ok(["wait", "synced", "timers"]);
  owner = cluster.node((await other().json<{ owner: string }>(["data", "timers", "--json"])).owner);
  await startAndSleep("failed-over", 8000);
  await owner.kill();
  await untilHeard("failed-over");
});
