import { expect, test } from "bun:test";
import { DAY, MINUTE, SECOND } from "../../base/mod.ts";
import { nextVersion } from "./records.ts";
import { HOST, type SimulatedNode, SimulatedWorld } from "./testing/simulated_world.ts";
import { issue } from "./testing/test_issuer.ts";

function twoNodes(): { world: SimulatedWorld; ann: SimulatedNode; bob: SimulatedNode } {
  const world = new SimulatedWorld("ann", "bob");
  return { world, ann: world.nodes[0]!, bob: world.nodes[1]! };
}

test("local names cause no order, and neither do wildcards without a delegated name", async () => {
  const { world, ann } = twoNodes();
  world.hosts = ["a.localhost", "pi.local", "nas.home.arpa", "*.corp.internal", "192.168.1.7", "pi", "*.example.com"];
  await world.run(MINUTE);
  expect(world.orders).toEqual([]);
  expect(world.hosts.map((host) => ann.domain(host).certificate)).toEqual([...Array(6).fill("plain"), "none"]);
  expect(ann.agent!.findings().map(({ text }) => text)).toEqual([
    expect.stringContaining("cell domains cert '*.example.com' CHAIN KEY"),
  ]);
});

test("a node is public and orders while its gateway is attached, however long that is silent", async () => {
  const { world, ann, bob } = twoNodes();
  bob.crash();
  await world.run(MINUTE);
  expect([ann.agent!.isPublic, world.orders.length]).toEqual([true, 1]);
  ann.gatewayStream.abort();
  expect(ann.agent!.isPublic).toBe(true);
  world.hosts = [HOST, "new.example.com"];
  await world.run(MINUTE);
  expect([ann.agent!.isPublic, world.orders.length]).toEqual([false, 1]);
});

test("a node without its HTTP listener orders nothing, and says why", async () => {
  const { world, ann, bob } = twoNodes();
  bob.crash();
  ann.gateway = { ...ann.gateway, httpPort: null };
  await world.run(MINUTE);
  expect([world.orders, ann.domain().error]).toEqual([[], expect.stringContaining("port 80 is closed")]);
});

test("a user's wildcard serves only the published hosts of one label, and its end is announced", async () => {
  const { world, ann, bob } = twoNodes();
  world.hosts = [HOST, "a.b.example.com"];
  const own = await issue("*.example.com", { fromMs: world.nowMs, lifeMs: 30 * DAY });
  await ann.agent!.setOwn("*.example.com", own);
  await world.run(19 * DAY, DAY);
  expect(bob.served.certificates.map(({ host, chain }) => [host, chain])).toEqual([[
    "a.b.example.com",
    world.orders[0]!.chain!,
  ], [HOST, own.chain]]);
  expect(bob.agent!.findings()).toEqual([]);
  await world.run(2 * DAY, DAY);
  expect(bob.agent!.findings().map(({ text }) => text)).toEqual([
    expect.stringContaining("expires at 2027-01-31 00:00 UTC. Replace it: cell domains cert '*.example.com'"),
  ]);
});

test("a node that was off does not bring a removed certificate back", async () => {
  const { world, ann, bob } = twoNodes();
  await ann.agent!.setOwn(HOST, await issue(HOST, { fromMs: world.nowMs }));
  bob.crash();
  await ann.agent!.setOwn(HOST, null);
  bob.boot();
  await world.run(5 * SECOND);
  expect([ann.domain().certificate, bob.domain().certificate]).toEqual(["acme", "acme"]);
});

test("a host that comes back needs no order, and its records go when its certificate has expired", async () => {
  const { world, ann } = twoNodes();
  const publish = (hosts: string[], days: number): Promise<void> => (world.hosts = hosts, world.run(days * DAY, DAY));
  await publish([HOST], 1);
  await publish([], 1);
  expect(ann.served.certificates).toEqual([]);
  await publish([HOST], 1);
  expect([ann.served.certificates.length, world.orders.length]).toEqual([1, 1]);
  await publish(["other.example.com"], 130);
  expect([...ann.disk.keys()].filter((key) => key.includes(HOST))).toEqual([]);
});

test("after a change of the authority the old certificate serves until the new one has come", async () => {
  const { world, ann, bob } = twoNodes();
  await world.run(SECOND);
  ann.gateway = { ...ann.gateway, acmeUrl: "https://other.test/" };
  expect(ann.served.certificates[0]!.chain).toBe(world.orders[0]!.chain!);
  await world.run(MINUTE);
  expect([bob, ann].map(({ served }) => served.certificates[0]!.chain)).toEqual(
    world.orders.map(({ chain }) => chain!),
  );
});

test("the sides of a partition each order, and agree afterwards", async () => {
  const { world, ann, bob } = twoNodes();
  world.hosts = Array.from({ length: 10 }, (_, index) => `h${index}.example.com`);
  world.isPartitioned = true;
  await world.run(10 * SECOND);
  world.isPartitioned = false;
  await world.run(MINUTE);
  expect(world.orders).toHaveLength(20);
  expect(ann.served).toEqual(bob.served);
});

test("a public node that is no manager neither gets nor gives a key", async () => {
  const { world, ann, bob } = twoNodes();
  ann.managers = [];
  await world.run(MINUTE);
  const ofAnn = [...ann.disk.values()].map(({ json }) => json);
  expect([...bob.disk.values()].map(({ json }) => ofAnn.includes(json))).toEqual([false, false, false, false]);
  expect([ann, bob].flatMap(({ agent }) => agent!.findings().map(({ text }) => text))).toEqual([
    expect.stringContaining("bob shares no"),
    expect.stringContaining("ann shares no"),
  ]);
});

test("a full disk stops no order, and the certificate is stored when there is room", async () => {
  const { world, ann } = twoNodes();
  ann.isDiskFull = true;
  await world.run(MINUTE);
  expect([world.orders.length, ann.domain().certificate]).toEqual([1, "acme"]);
  expect(ann.agent!.findings().map(({ text }) => text)).toEqual([
    "certificates would be lost in a restart: the disk is full",
  ]);
  ann.isDiskFull = false;
  await world.run(SECOND);
  expect([ann.disk.size, ann.agent!.findings()]).toEqual([4, []]);
});

test("records with odd contents are dropped, and replace nothing", async () => {
  const { world, ann } = twoNodes();
  await world.run(SECOND);
  const before = ann.served;
  const newVersion = (): string => nextVersion(undefined, world.nowMs + DAY);
  const contents = [
    "",
    "null",
    "7",
    "[]",
    "{}",
    '{"chain":1,"key":[],"order":{}}',
    JSON.stringify(await issue("other.example.com")),
  ];
  const keys = [...ann.disk.keys(), "", "later kind ", "own ../x "];
  await ann.agent!.exchange.answer(
    keys.flatMap((key) => contents.map((json) => ({ key, version: newVersion(), json }))),
    [],
  );
  await world.run(MINUTE);
  expect([ann.served, world.orders.length]).toEqual([before, 1]);
  expect(ann.log.filter((line) => line.includes("is ignored"))).toHaveLength(keys.length * contents.length);
});
