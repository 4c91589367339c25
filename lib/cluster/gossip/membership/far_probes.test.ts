import { expect, test } from "bun:test";
import { MINUTE, RTT_MS_MAX, SECOND } from "../../../base/mod.ts";
import { uniformLatency } from "../../../base/sim/mod.ts";
import { LAN, type MembershipOptions, WAN } from "./membership_options.ts";
import { SimulatedCluster, type SimulatedNode } from "./testing/simulated_cluster.ts";

interface Sites {
  readonly near: number;
  readonly far: number;
  readonly rttMs?: number;
  readonly loss?: number;
  readonly membership?: MembershipOptions;
}

/** Two sites with a slow line between them. The far site has the last nodes. Nothing is measured yet. */
function sitesOf(
  seed: number,
  { near, far, rttMs = 20 * SECOND, loss = 0, membership = LAN }: Sites,
): SimulatedCluster {
  const cluster = new SimulatedCluster({ seed, nodes: near + far, membership });
  const line = { latency: uniformLatency(0.49 * rttMs, 0.5 * rttMs), loss };
  for (const one of cluster.nodes.slice(0, near)) {
    for (const other of cluster.nodes.slice(near)) {
      cluster.network.setLink(one.address, other.address, line);
      cluster.network.setLink(other.address, one.address, line);
    }
  }
  return cluster.startTogether();
}

/** Tells two nodes their round trip, as the handshake of their first connection does. */
function shakeHands(one: SimulatedNode, other: SimulatedNode, rttMs: number): void {
  one.core.distances.note(other.id, rttMs);
  other.core.distances.note(one.id, rttMs);
}

function accusations({ notices }: SimulatedCluster, ...changes: string[]): number {
  return notices.filter(({ change }) => changes.includes(change)).length;
}

/** The mean time until the near nodes know that one of them has crashed. */
function meanDetectionMs(sites: Sites): number {
  const seeds = 60;
  let totalMs = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const cluster = sitesOf(seed, sites);
    const [crashed, ...others] = cluster.nodes.slice(0, sites.near);
    for (const far of cluster.nodes.slice(sites.near)) shakeHands(others[0]!, far, 20 * SECOND);
    cluster.run(MINUTE + cluster.random() * SECOND);
    crashed!.machine.crash();
    const isKnown = () => others.every(({ core }) => core.member(crashed!.id)!.state === "failed");
    totalMs += cluster.runUntil(isKnown, 5 * MINUTE, "the near nodes know of the crash");
  }
  return totalMs / seeds;
}

test.each([2600, 20 * SECOND, RTT_MS_MAX])("two nodes %d ms apart never suspect each other", (rttMs) => {
  const cluster = sitesOf(1, { near: 1, far: 1, rttMs, loss: 0.05 });
  shakeHands(cluster.nodes[0]!, cluster.nodes[1]!, rttMs);
  cluster.run(30 * MINUTE);
  expect(accusations(cluster, "suspected", "failed")).toBe(0);
});

test.each([1, 2, 3, 4, 5])("nobody fails when one handshake joins a far node to a cluster (seed %d)", (seed) => {
  const cluster = sitesOf(seed, { near: 4, far: 1 });
  shakeHands(cluster.nodes[0]!, cluster.nodes[4]!, 20 * SECOND);
  cluster.run(10 * MINUTE);
  expect(accusations(cluster, "failed")).toBe(0);
  expect(cluster.agrees()).toBeTrue();
});

test.each([LAN, WAN])("pings alone measure a far path, and the nodes agree for good", (membership) => {
  const cluster = sitesOf(1, { near: 2, far: 2, membership });
  cluster.run(5 * MINUTE);
  cluster.notices.length = 0;
  cluster.run(20 * MINUTE);
  expect(accusations(cluster, "suspected", "failed")).toBe(0);
  expect(cluster.agrees()).toBeTrue();
});

test("a far node that crashes is found, although the others answer for it", () => {
  const cluster = sitesOf(1, { near: 3, far: 1 });
  const far = cluster.nodes[3]!;
  shakeHands(cluster.nodes[0]!, far, 20 * SECOND);
  cluster.run(2 * MINUTE);
  far.machine.crash();
  expect(cluster.runUntil(() => cluster.allMiss(far.id), 4 * MINUTE, "all know")).toBeGreaterThan(20 * SECOND);
});

test.each([2, 3, 4])("one of %d near nodes is found failed as fast beside a far node as without one", (near) => {
  // The means are about 6 s. The margin is for their noise, and for the rumours that go to the far node.
  const aloneMs = meanDetectionMs({ near, far: 0 });
  expect(meanDetectionMs({ near, far: 1 })).toBeLessThan(1.15 * aloneMs);
});

test("a near node that was paused for a while counts as near after its next answer", () => {
  const cluster = sitesOf(1, { near: 2, far: 0 });
  const [one, other] = cluster.nodes;
  for (let answers = 0; answers < 8; answers++) one!.core.distances.note(other!.id, 5 * SECOND);
  cluster.run(2 * SECOND);
  expect(one!.core.distances.of(other!.id)).toBeLessThan(10);
});

test("a failed far member makes no unmeasured member count as far", () => {
  const cluster = sitesOf(1, { near: 1, far: 1 });
  const [near, far] = cluster.nodes;
  shakeHands(near!, far!, 20 * SECOND);
  far!.machine.crash();
  cluster.runUntil(() => cluster.allMiss(far!.id), 10 * MINUTE, "the failure");
  expect(near!.core.distances.of("new")).toBeUndefined();
});

/** Two near nodes that have measured each other, and whose line then takes 20 s. */
function slowedDown(): SimulatedCluster {
  const cluster = sitesOf(1, { near: 2, far: 0 });
  const [one, other] = cluster.nodes;
  cluster.run(10 * SECOND);
  cluster.network.setLink(other!.address, one!.address, { latency: uniformLatency(20 * SECOND, 20 * SECOND), loss: 0 });
  return cluster;
}

test("late answers to the pings before its failure do not make a near member far", () => {
  const cluster = slowedDown();
  cluster.run(22 * SECOND);
  expect(cluster.nodes[0]!.core.distances.of(cluster.nodes[1]!.id)).toBeLessThan(10);
});

test("pings alone find that a near member has become far", () => {
  const cluster = slowedDown();
  cluster.run(5 * MINUTE);
  expect(cluster.nodes[0]!.core.distances.isKnownFar(cluster.nodes[1]!.id)).toBeTrue();
});
