import { expect, test } from "bun:test";
import { IS_SOAK } from "../../lib/base/testing/mod.ts";
import { type ClusterNode, type Running, TestCluster } from "../harness/mod.ts";
import { untilVoters } from "./wait_for_voters.ts";

/** The pause of each of the sixteen callers. */
const PAUSE_MS = IS_SOAK ? 0 : 150;

/** Calls the store as a service does, without request numbers. Prints each failure, and the count when a file appears. */
const LOAD = `
import { existsSync } from "node:fs";
import { keep_alive, lease, queue, read, revoke, txn, write } from "cell:consensus";
const own = process.argv.at(-1)!;
let calls = 0;
const kinds: (() => Promise<unknown>)[] = [
  () => write({ key: "written/" + own, value: "x" }),
  () => read({ key: "written/" + own }),
  () => txn({ if: [{ key: "absent", exists: false }], then: [{ op: "write", key: "txn", value: "x" }] }),
  async () => {
    const { lease: id } = await lease({ ttl_secs: 30 });
    await queue({ prefix: "queue/" + own, lease: id });
    await keep_alive({ lease: id });
    await revoke({ lease: id });
  },
];
await read({ key: "absent" });
console.log("ready");
await Promise.all([...kinds, ...kinds].map(async (call, index) => {
  for (; !existsSync("stop"); calls++) {
    await call().catch((error) => console.log("failed", index % kinds.length, new Date().toISOString(), error.message));
    await Bun.sleep(${PAUSE_MS});
  }
}));
console.log("calls", calls);
`;

async function startLoad(node: ClusterNode): Promise<Running> {
  const load = node.start(["run", node.write("load.ts", LOAD), node.name]);
  await load.until(() => load.stdout.includes("ready"), "the first call");
  return load;
}

async function expectNoFailure(node: ClusterNode, load: Running): Promise<void> {
  node.write("stop", "");
  expect(await load.exited()).toBe(0);
  expect(load.stdout).toMatch(/^ready\ncalls \d{3,}\n$/);
}

test("no call fails while each member, the leader too, is restarted, deployed anew or shut down in order", async () => {
  await using cluster = await TestCluster.start(4);
  const [one, two, three, four] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
  const untilWhole = () => untilVoters(four, "node-1", "node-2", "node-3");
  await one.ok(["deploy", "consensus", "--instances", "3"]);
  await untilWhole();
  const [near, far] = await Promise.all([startLoad(one), startLoad(four)]);
  const watch = four.start(["kv", "watch", "step"]);
  const lock = four.start(["lock", "held", "--", "sh", "-c", "echo held; until test -e stop; do sleep 0.1; done"]);
  await lock.until(() => lock.stdout === "held\n", "the lock");

  const restart = (node: ClusterNode) => node.ok(["restart", "consensus"]);
  const deploy = (node: ClusterNode) => node.ok(["deploy", "consensus", "--env", "ROUND=2"]);
  const reboot = async (node: ClusterNode) => {
    await node.ok(["down"]);
    await node.up();
  };
  const steps = [[one, restart, one], [one, deploy, two], [two, reboot, two], [three, reboot, one], [
    three,
    restart,
    three,
  ]] as const;
  for (const [index, [node, stop, leader]] of steps.entries()) {
    await four.ok(["consensus", "transfer", leader.name]);
    await Promise.all([stop(node), four.ok(["kv", "put", "step", `step-${index}`])]);
    await untilWhole();
  }

  await Promise.all([expectNoFailure(one, near), expectNoFailure(four, far)]);
  expect(await lock.exited()).toBe(0);
  await watch.until(() => /step-1[^]*step-2[^]*step-3[^]*step-4/.test(watch.stdout), "the watch to have all steps");
  expect(watch.stderr).not.toContain("error");
});
