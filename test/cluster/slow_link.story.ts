/** Each test goes on from the state that the one before has left. Nearly all of the time is spent waiting for packets. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE, SECOND } from "../../lib/base/mod.ts";
import type { FleetStatus } from "../../lib/service/agent_api/mod.ts";
import { type ClusterNode, TestCluster, until, Wan, whyNoWan } from "../harness/mod.ts";

const RTT_MS = 20 * SECOND;
const STEP_MS_MAX = 8 * MINUTE;

function handlerOf(event: string): string {
  return `import { method } from "cell";
export const got = method({ on: "${event}" }, async (e: { name: string }) => void await Bun.write(e.name, "x"));`;
}

describe.skipIf(whyNoWan() !== undefined)("two nodes with a round trip of 20 s", () => {
  const resources = new AsyncDisposableStack();
  let ann: ClusterNode;
  let bob: ClusterNode;

  beforeAll(async () => {
    const wan = resources.use(await Wan.start([[0, RTT_MS], [RTT_MS, 0]]));
    const [one, other] = wan.hosts.map((host) => (
      { host, network: [`addresses = ["${host.address}"]`, "multicast = false"] }
    ));
    const cluster = resources.use(TestCluster.ofHomes({ ann: one!, bob: other! }));
    ann = cluster.node("ann");
    bob = cluster.node("bob");
    await Promise.all([ann.up(), bob.up()]);
    await Promise.all([ann.deploy("base", handlerOf("report")), bob.deploy("rover", handlerOf("command"))]);
  });
  afterAll(() => resources.disposeAsync());

  async function untilMet(): Promise<void> {
    for (const node of [ann, bob]) {
      const isMet = async () => (await node.members()).some(({ isSelf, state }) => !isSelf && state === "alive");
      await until(isMet, `${node.name} to meet the other node`, STEP_MS_MAX);
    }
  }

  /** Publishes an event on each node, and waits until the other's handler has run. */
  async function exchangeEvents(name: string): Promise<void> {
    await Promise.all([ann.ok(["publish", "command", `name=${name}`]), bob.ok(["publish", "report", `name=${name}`])]);
    const files = [join(bob.home, "data/rover", name), join(ann.home, "data/base", name)];
    await until(() => files.every((file) => existsSync(file)), "both events to arrive", STEP_MS_MAX);
  }

  test("join and meet", async () => {
    await bob.ok(["join", await ann.token()]);
    await untilMet();
    for (const node of [ann, bob]) {
      expect((await node.members()).find(({ isSelf }) => !isSelf)!.slowRttMs).toBeWithin(RTT_MS, 1.5 * RTT_MS);
    }
  }, STEP_MS_MAX);

  test("roll out a release, answer --on, and exchange events", async () => {
    const isKnown = async () => (await ann.ask<FleetStatus>("fleet")).nodes.filter(({ canKeep }) => canKeep).length > 1;
    await until(isKnown, "ann to get bob's spec", STEP_MS_MAX);
    const [deployed] = await Promise.all([
      ann.deploy("probe", "export const v = (): number => 1;", ["--keep", "every-node"]),
      ann.ok(["health", "--on", "bob"]),
    ]);
    expect(deployed.stderr).toContain("2 instances up");
    expect(deployed.stderr).not.toContain("warning");
    expect((await bob.status()).services.map(({ name }) => name)).toContain("probe");
    await exchangeEvents("before");
  }, STEP_MS_MAX);

  test("meet again after both agents have restarted, when nothing is measured", async () => {
    await Promise.all([ann.ok(["down"]), bob.ok(["down"])]);
    await Promise.all([ann.up(), bob.up()]);
    await exchangeEvents("after");
    await untilMet();
    for (const node of [ann, bob]) {
      expect(readFileSync(join(node.home, "logs/nucleus.log"), "utf8")).not.toMatch(/UDP|warn: /);
    }
  }, STEP_MS_MAX);
});
