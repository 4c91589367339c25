import { afterEach, beforeEach, expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { encodeMessage, PACKET_VERSION } from "./membership/packet.ts";
import { decodeKeys } from "./keys/key_rotation_policy.ts";
import { DatagramKind, DatagramSeal, KeyRing } from "./encryption/mod.ts";
import type { Clocks } from "./gossip_options.ts";
import { HELLO_ENTRY } from "./testing/sample_catalog_entry.ts";
import { FAST, livingOf, TestCluster, type TestNode } from "./testing/test_cluster.ts";
import { waitUntil } from "./testing/wait_until.ts";

let cluster: TestCluster;

beforeEach(async () => {
  cluster = await TestCluster.create();
});

afterEach(() => cluster.stop());

/** Nodes n0, n1 and so on; all but the first have the first for a seed. */
async function startNodes(count: number): Promise<TestNode[]> {
  const first = await cluster.start("n0");
  const others = Array.from({ length: count - 1 }, (_, index) => cluster.join(`n${index + 1}`, first));
  return [first, ...await Promise.all(others)];
}

async function untilAllKnow(nodes: readonly TestNode[]): Promise<void> {
  const names = nodes.map(({ identity }) => identity.name).sort().join();
  await waitUntil(`all know ${names}`, () => nodes.every((node) => livingOf(node).join() === names));
}

test("five nodes find each other by one seed", async () => {
  const nodes = await startNodes(5);
  await untilAllKnow(nodes);
  const [first] = nodes[4]!.gossip.members().filter(({ record }) => record.name === "n0");
  expect(first).toMatchObject({ state: "alive", isSelf: false });
  expect(first?.record).toMatchObject({ nodeId: nodes[0]!.gossip.id, nodePort: nodes[0]!.nodePort, region: "default" });
});

test("an entry of one node appears on all, and goes when it is withdrawn", async () => {
  const nodes = await startNodes(5);
  await untilAllKnow(nodes);
  nodes[1]!.gossip.publish(HELLO_ENTRY);
  await waitUntil(
    "all have the entry",
    () => nodes.every(({ gossip }) => gossip.catalog.entries("hello").length === 1),
  );
  expect(nodes[4]!.gossip.catalog.entries("hello")[0]).toMatchObject({ ...HELLO_ENTRY, node: nodes[1]!.gossip.id });
  expect(nodes[4]!.services).toContain("hello");
  nodes[1]!.gossip.withdraw("hello", "hello@1");
  await waitUntil("nobody has it", () => nodes.every(({ gossip }) => gossip.catalog.entries("hello").length === 0));
});

test("a node that joins later gets the entries that are there", async () => {
  const nodes = await startNodes(3);
  await untilAllKnow(nodes);
  for (let number = 1; number <= 50; number++) {
    nodes[0]!.gossip.publish({ ...HELLO_ENTRY, instance: `hello@${number}` });
  }
  const late = await cluster.join("late", nodes[1]!);
  await waitUntil("it has all", () => late.gossip.catalog.entries("hello").length === 50);
});

test("a node that is gone is noticed by all, and its entries are hidden", async () => {
  const nodes = await startNodes(5);
  await untilAllKnow(nodes);
  nodes[2]!.gossip.publish(HELLO_ENTRY);
  await waitUntil(
    "all have the entry",
    () => nodes.every(({ gossip }) => gossip.catalog.entries("hello").length === 1),
  );
  cluster.kill(nodes[2]!);
  const left = nodes.filter((node) => node !== nodes[2]);
  const { id } = nodes[2]!.gossip;
  await waitUntil("all know", () => left.every(({ gossip }) => gossip.member(id)?.state === "failed"));
  expect(left.every(({ gossip }) => gossip.catalog.entries("hello").length === 0)).toBe(true);
  expect(left.map(livingOf)).toEqual(Array(4).fill(["n0", "n1", "n3", "n4"]));
});

test("a node that leaves is known to have left, not to have failed", async () => {
  const nodes = await startNodes(4);
  await untilAllKnow(nodes);
  const leaver = nodes[3]!;
  await leaver.gossip.leave();
  const others = nodes.slice(0, 3);
  await waitUntil("all know", () => others.every(({ gossip }) => gossip.member(leaver.gossip.id)?.state === "left"));
  for (const { changes } of others) {
    const heard = changes.filter(({ member }) => member.id === leaver.gossip.id).map(({ change }) => change);
    expect(heard).not.toContain("failed");
  }
});

test("a node that was killed comes back with the contacts that it remembered, under a new address", async () => {
  const nodes = await startNodes(3);
  await untilAllKnow(nodes);
  const { identity, keys, contacts, gossip: { id } } = nodes[1]!;
  expect(contacts).toHaveLength(2);
  cluster.kill(nodes[1]!);
  const back = await cluster.start("n1", {
    identity,
    keys: keys.length > 0 ? keys : nodes[0]!.gossip.keys(),
    remembered: contacts,
  });
  await untilAllKnow([nodes[0]!, nodes[2]!, back]);
  await waitUntil(
    "all have its new port",
    () => [nodes[0]!, nodes[2]!].every(({ gossip }) => gossip.member(id)?.record.gossipPort === back.gossip.port),
  );
});

test("what a node says of itself later is heard by all", async () => {
  const nodes = await startNodes(3);
  await untilAllKnow(nodes);
  const { gossip } = nodes[1]!;
  gossip.describe({ region: "elsewhere" });
  await waitUntil(
    "all have heard",
    () => nodes.every((node) => node.gossip.member(gossip.id)?.record.region === "elsewhere"),
  );
  expect(() => gossip.describe({ addresses: [] })).toThrow("expected 1 to 8 addresses, found 0");
  expect(gossip.member(gossip.id)?.record.region).toBe("elsewhere");
  expect(() => gossip.describe({}, nodes[0]!.identity)).toThrow("the identity is that of node");
});

test("a day later there is a new key, which all have, and nobody was taken for failed over that", async () => {
  let passedMs = 0;
  const { clock } = cluster;
  const clocks = { wallMs: () => clock.wallMs() + passedMs, steadyMs: () => clock.steadyMs() + passedMs };
  const first = await cluster.start("n0", { clocks });
  const nodes = [first, await cluster.join("n1", first, { clocks }), await cluster.join("n2", first, { clocks })];
  await untilAllKnow(nodes);
  const [before] = decodeKeys(first.gossip.keys());
  passedMs = 25.5 * 60 * MINUTE;
  const newest = () => nodes.map(({ gossip }) => decodeKeys(gossip.keys())[0]!.id);
  await waitUntil("all have one new key", () => newest().every((id) => id === newest()[0] && id !== before!.id));
  await untilAllKnow(nodes);
  expect(nodes.flatMap(({ changes }) => changes).filter(({ change }) => change === "failed")).toEqual([]);
  nodes[2]!.gossip.publish(HELLO_ENTRY);
  await waitUntil("news come through", () => nodes.every(({ gossip }) => gossip.catalog.entries("hello").length === 1));
  expect(decodeKeys(nodes[1]!.keys).map(({ id }) => id)).toContain(newest()[0]!);
});

test("a node whose key was copied to another process is reported", async () => {
  const nodes = await startNodes(3);
  await untilAllKnow(nodes);
  const { identity, gossip } = nodes[1]!;
  await cluster.join("n1", nodes[0]!, { identity });
  const line = `node ${gossip.id.slice(0, 8)} is at 127.0.0.1:`;
  await waitUntil("somebody says so", () => nodes.some(({ lines }) => lines.some((text) => text.startsWith(line))));
  expect(nodes.map((node) => node.gossip.copiedKey?.node)).toContain(gossip.id);
});

test("a port that is taken fails the start", async () => {
  const other = await cluster.start("n1");
  await expect(cluster.start("n2", { port: other.gossip.port })).rejects.toThrow(
    `listening for gossip at UDP 127.0.0.1:${other.gossip.port}: EADDRINUSE`,
  );
});

test("seeds may be names, which are looked up", async () => {
  const first = await cluster.start("n0");
  const other = await cluster.start("n1", { keys: first.gossip.keys(), seeds: [`localhost:${first.gossip.port}`] });
  await untilAllKnow([first, other]);
});

test("a node that was stopped answers nothing, and leaves its port free", async () => {
  const node = await cluster.start("n0");
  const { port } = node.gossip;
  node.gossip.stop();
  node.gossip.stop();
  await node.gossip.leave();
  expect(() => node.gossip.answerExchange(new Uint8Array(), "a".repeat(32))).toThrow("this node has left the cluster");
  expect((await cluster.start("n1", { port })).gossip.port).toBe(port);
});

/** The cluster's time until it is stopped, and that moment from then on: what waits for a time does so for ever. */
function stoppableClocks() {
  const { clock } = cluster;
  let stoppedAtMs: number | undefined;
  const steadyMs = () => stoppedAtMs ?? clock.steadyMs();
  return { clocks: { wallMs: clock.wallMs, steadyMs }, stop: () => void (stoppedAtMs = clock.steadyMs()) };
}

test("a node alone leaves at once", async () => {
  const { clocks, stop } = stoppableClocks();
  const node = await cluster.start("n0", { clocks });
  stop();
  await node.gossip.leave();
});

test("a node that leaves while others know it already, and it does not know them yet, says goodbye to them", async () => {
  const first = await cluster.start("n0");
  const answered = Promise.withResolvers<void>();
  const identity = await cluster.identity("n1");
  const leaver = await cluster.join("n1", first, {
    identity,
    streams: {
      exchange: async (_target, request) => {
        const answer = first.gossip.answerExchange(request, identity.nodeId);
        await answered.promise;
        return answer;
      },
      probe: () => Promise.reject(new Error("no stream")),
    },
  });
  await waitUntil("it is met", () => first.gossip.member(leaver.gossip.id)?.state === "alive");
  expect(leaver.gossip.members()).toHaveLength(1);
  const leaving = leaver.gossip.leave();
  answered.resolve();
  await leaving;
  await waitUntil("it is known to have left", () => first.gossip.member(leaver.gossip.id)?.state === "left");
});

test("a node leaves when its goodbye was told often enough, though an answer to somebody was what told it last", async () => {
  const first = await cluster.start("n0");
  const membership = { ...FAST, probeIntervalMs: 10_000, gossipIntervalMs: 10_000, pushPullIntervalMs: 60_000 };
  const { clocks, stop } = stoppableClocks();
  const leaver = await cluster.join("n1", first, { membership, clocks, random: () => 0.9 });
  await untilAllKnow([first, leaver]);
  const ring = new KeyRing();
  ring.restore(decodeKeys(leaver.gossip.keys()), Date.now());
  const asking = new DatagramSeal("ee".repeat(16), ring, Date.now());
  const ping = encodeMessage({ kind: "ping", sequence: 1, target: leaver.gossip.id });
  const socket = await Bun.udpSocket({ hostname: "127.0.0.1", port: 0, socket: {} });
  stop();
  const leaving = leaver.gossip.leave();
  // One telling at once, of the four that two members want; each answer is another.
  for (let tellings = 1; tellings < 4; tellings++) {
    const datagram = asking.seal(DatagramKind.MEMBERSHIP, new Uint8Array([PACKET_VERSION, ...ping]), Date.now())!;
    socket.send(datagram, leaver.gossip.port, "127.0.0.1");
  }
  await leaving;
  socket.close();
});

test("after its stop nobody is told anything of a node, whatever it did just before or is asked to do then", async () => {
  const node = await cluster.start("n0");
  node.gossip.publish(HELLO_ENTRY);
  node.gossip.stop();
  node.gossip.publish({ ...HELLO_ENTRY, instance: "hello@2" });
  await new Promise(setImmediate);
  expect(node.services).toEqual([]);
});

test("options out of their bounds are refused", async () => {
  await expect(cluster.start("n0", { port: -1 })).rejects.toThrow("gossip option port: expected 0 to 65535, found -1");
  await expect(cluster.start("n0", { multicast: { port: 0 } })).rejects.toThrow("multicast option port");
  await expect(cluster.start("n0", { keys: new Uint8Array([9]) })).rejects.toThrow("9 keys, expected at most 4");
});

test("a member whose best address is not reached is heard at its other one", async () => {
  const first = await cluster.start("n0");
  const facts = {
    // Nobody listens at the first.
    addresses: ["127.0.0.99", "127.0.0.1"],
    nodePort: 1,
    tlsPort: 1,
    region: "",
    zone: "",
    version: "",
    startedAtMs: 0,
    isAuthority: false,
  };
  const other = await cluster.join("n1", first, { facts });
  await untilAllKnow([first, other]);
  const probed = () => first.gossip.stats().membership.probes - first.gossip.stats().membership.probesFailed;
  await waitUntil("probes are answered", () => probed() > 5);
  first.gossip.publish(HELLO_ENTRY);
  await waitUntil("news come through", () => other.gossip.catalog.entries("hello").length === 1);
  expect(first.changes.map(({ change }) => change)).not.toContain("failed");
});

test("a process with nothing to do but gossip ends", async () => {
  const script = `
    import { TestCluster } from ${JSON.stringify(join(import.meta.dir, "testing/test_cluster.ts"))};
    const cluster = await TestCluster.create();
    const first = await cluster.start("n0", { multicast: { interfaces: ["127.0.0.1"], port: 29042 } });
    await cluster.join("n1", first);
  `;
  const child = Bun.spawn([process.execPath, "-e", script], { stdin: "ignore", stdout: "ignore", stderr: "pipe" });
  expect([await child.exited, await new Response(child.stderr).text()]).toEqual([0, ""]);
});

test("round trips come with the answering node's sample, and coordinates reach the owner", async () => {
  const first = await cluster.start("n0");
  const samples: [string, number[] | undefined][] = [];
  const statements: number[][] = [];
  const second = await cluster.join("n1", first, {
    events: {
      onRoundTrip: (node, _rttMs, sample) => samples.push([node, sample && [...sample]]),
      onCoordinate: (statement) => statements.push([...statement]),
      log: () => {},
    },
  });
  await waitUntil("a round trip", () => samples.length > 0);
  expect(samples[0]).toEqual([first.gossip.id, undefined]);
  first.gossip.answerPingsWith(Uint8Array.of(7, 8));
  await waitUntil("a sample", () => samples.at(-1)![1] !== undefined);
  expect(samples.at(-1)).toEqual([first.gossip.id, [7, 8]]);
  await untilAllKnow([first, second]);
  first.gossip.tellCoordinate(first.gossip.id, Uint8Array.of(9));
  await waitUntil("a statement", () => statements.length > 0);
  expect(statements[0]).toEqual([9]);
});

test("a node that has said goodbye and knows no way back is found by the others", async () => {
  const vps = await cluster.start("vps");
  const whereabouts = { addresses: ["127.0.0.1"], gossipPort: vps.gossip.port, nodePort: vps.nodePort };
  const absent = () => [{ ...whereabouts, id: vps.gossip.id, absentMs: 0 }];
  const boards = [await cluster.join("ann", vps, { absent }), await cluster.join("bob", vps, { absent })];
  await untilAllKnow([vps, ...boards]);
  const again = { identity: vps.identity, keys: vps.gossip.keys(), port: vps.gossip.port };
  await vps.gossip.leave();
  await untilAllKnow(boards);
  await untilAllKnow([await cluster.start("vps", again), ...boards]);
});

test("a node that is back before anybody has missed it is found by the next probe", async () => {
  const membership = {
    ...FAST,
    pushPullIntervalMs: 60 * MINUTE,
    reconnectIntervalMs: 60 * MINUTE,
    suspicionMultiplier: 1e4,
  };
  // Both runs begin in the same second, so they have the same incarnation.
  const secondMs = Math.floor(cluster.clock.wallMs() / SECOND) * SECOND;
  const clocksAt = (wallMs: number): Clocks => ({ wallMs: () => wallMs, steadyMs: cluster.clock.steadyMs });
  const vps = await cluster.start("vps", { membership, clocks: clocksAt(secondMs) });
  const board = await cluster.join("ann", vps, { membership });
  await untilAllKnow([vps, board]);
  await waitUntil("the broadcasts of the join have ended", () => board.gossip.stats().membership.probes >= 3);
  const again = { identity: vps.identity, keys: vps.gossip.keys(), port: vps.gossip.port, membership };
  cluster.kill(vps);
  await untilAllKnow([await cluster.start("vps", { ...again, clocks: clocksAt(secondMs + 1) }), board]);
});
