import { expect, test } from "bun:test";
import { SECOND } from "../../../base/mod.ts";
import { RING_MEMBERS_MIN } from "./ring.ts";
import { runBroadcasts } from "./testing/broadcast_experiment.ts";
import { SimulatedCluster } from "./testing/simulated_cluster.ts";
import { messagesIn, SingleNodeHarness } from "./testing/single_node_harness.ts";

function clusterAtRest(nodes: number): SimulatedCluster {
  const cluster = new SimulatedCluster({ seed: 1, nodes }).startTogether();
  cluster.run(3 * SECOND);
  return cluster;
}

test("the ring reaches every node with far fewer bytes", () => {
  const cluster = clusterAtRest(16);
  const ring = runBroadcasts(cluster, 16, true);
  const random = runBroadcasts(cluster, 16, false);
  expect(ring.missed).toBe(0);
  expect(ring.bytesPerNode).toBeLessThan(0.6 * random.bytesPerNode);
});

test("a crash that nobody has noticed does not cut the ring", () => {
  const cluster = clusterAtRest(16);
  cluster.nodes[5]!.machine.crash();
  expect(runBroadcasts(cluster, 15, true).missed).toBe(0);
});

test("members behind routers, which their neighbours cannot reach, miss nothing and leave the ring cheap", () => {
  const cluster = clusterAtRest(16);
  const ring = cluster.nodes.toSorted((one, other) => one.id < other.id ? -1 : 1);
  const random = runBroadcasts(cluster, 16, false);
  for (const index of [3, 11]) {
    const { id, address } = ring[index]!;
    for (const { core } of ring) core.behindRouters.add(id);
    for (const side of [-1, 1]) cluster.network.cut(ring[index + side]!.address, address);
  }
  const { missed, bytesPerNode } = runBroadcasts(cluster, 16, true);
  expect(missed).toBe(0);
  expect(bytesPerNode).toBeLessThan(0.75 * random.bytesPerNode);
});

test("a busy cluster sends the first broadcast at once, and collects the next ones for a second", () => {
  const harness = new SingleNodeHarness().know(99);
  const ping = harness.passUntil("ping").flatMap(({ messages }) => messages).find((one) => one.kind === "ping")!;
  harness.pass(400);
  harness.hear({ kind: "ack", sequence: ping.sequence });
  const sentWithin = (key: string, durationMs: number): number => {
    harness.core.broadcast(key, new Uint8Array(1), harness.nowMs, true);
    return messagesIn(harness.pass(durationMs), "broadcast").length;
  };
  expect([sentWithin("a", 0), sentWithin("b", 900), sentWithin("c", 101)]).toEqual([4, 0, 8]);
});

test("a small cluster does not use the ring", () => {
  const nodes = RING_MEMBERS_MIN - 1;
  expect(runBroadcasts(clusterAtRest(nodes), 1, true)).toEqual(runBroadcasts(clusterAtRest(nodes), 1, false));
});
