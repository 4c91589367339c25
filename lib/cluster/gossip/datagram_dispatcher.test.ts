import { beforeAll, beforeEach, expect, test } from "bun:test";
import { MINUTE } from "../../base/mod.ts";
import type { NodeIdentity } from "../../net/identity/mod.ts";
import type { ReceivedHello } from "./bootstrap/hello_handler.ts";
import { encodeHello } from "./bootstrap/hello_payload.ts";
import { DatagramDispatcher } from "./datagram_dispatcher.ts";
import { createClusterKey } from "./encryption/cluster_key.ts";
import { DatagramKind, DatagramSeal, KeyRing } from "./encryption/mod.ts";
import type { SocketAddress } from "./transport/socket_address.ts";
import { GossipStateHarness, meet } from "./testing/gossip_state_harness.ts";
import { TestCluster } from "./testing/test_cluster.ts";

let cluster: TestCluster;
let identities: NodeIdentity[];
let ada: GossipStateHarness;
let bob: GossipStateHarness;
let dispatcher: DatagramDispatcher;
const hellos: ReceivedHello[] = [];
const exchanges: string[] = [];
const toldOfSkew: SocketAddress[] = [];
const toldOfRemapping: string[] = [];
const remappedBy: string[] = [];
const told: { revocation: Uint8Array; to: string }[] = [];

beforeAll(async () => {
  cluster = await TestCluster.create();
  identities = await Promise.all(["ada", "bob"].map((name) => cluster.identity(name)));
});

beforeEach(() => {
  const key = cluster.authority.key.publicKey;
  ada = new GossipStateHarness(identities[0]!, key, 7001);
  bob = new GossipStateHarness(identities[1]!, key, 7002);
  meet(ada, bob);
  const clock = () => ada.nowMs;
  dispatcher = new DatagramDispatcher(ada.state, { wallMs: clock, steadyMs: clock }, {
    onHello: (heard) => hellos.push(heard),
    exchange: ({ node }) => exchanges.push(node ?? ""),
    tellRevoked: (revocation, to) => told.push({ revocation, to }),
    tellRemapped: (to) => toldOfRemapping.push(to),
    onRemapped: (sender) => remappedBy.push(sender),
    introduce: (to) => toldOfSkew.push(to),
  });
  hellos.length = 0;
  exchanges.length = 0;
  told.length = 0;
  for (const list of [toldOfSkew, toldOfRemapping, remappedBy]) list.length = 0;
});

function sealed(kind: DatagramKind, payload: Uint8Array = new Uint8Array([0])): Uint8Array {
  return bob.state.seal.seal(kind, payload, bob.nowMs)!;
}

function hello(): Uint8Array {
  return sealed(DatagramKind.HELLO, encodeHello({ wantsAnswer: true, record: bob.state.description.record }));
}

test("packets go to membership, hellos to the hello handler", () => {
  dispatcher.onDatagram(sealed(DatagramKind.MEMBERSHIP), "127.0.0.1:7002");
  dispatcher.onDatagram(hello(), "127.0.0.1:7002");
  expect(ada.state.membership.stats.packetsIn).toBe(1);
  expect(hellos).toMatchObject([{ wantsAnswer: true, isMulticast: false, from: { host: "127.0.0.1", port: 7002 } }]);
  expect(hellos[0]!.record.nodeId).toBe(bob.state.self);
});

test("of a revoked node nothing is heard, although it knows the key", () => {
  ada.state.revoke(cluster.authority.revoke(bob.state.self, ada.state.self, ada.nowMs));
  dispatcher.onDatagram(sealed(DatagramKind.MEMBERSHIP), "127.0.0.1:7002");
  dispatcher.onDatagram(hello(), "127.0.0.1:7002");
  dispatcher.onMulticast(hello(), "127.0.0.1:5353");
  expect([ada.state.membership.stats.packetsIn, hellos.length]).toEqual([0, 0]);
});

test("a revoked node that goes on is sent its signed revocation, once in a second", () => {
  const revocation = cluster.authority.revoke(bob.state.self, ada.state.self, ada.nowMs);
  ada.state.revoke(revocation);
  for (let count = 0; count < 3; count++) dispatcher.onDatagram(sealed(DatagramKind.MEMBERSHIP), "127.0.0.1:7002");
  expect(told).toEqual([{ revocation: new Uint8Array(revocation), to: "127.0.0.1:7002" }]);
  ada.nowMs += 1000;
  dispatcher.onDatagram(sealed(DatagramKind.MEMBERSHIP), "127.0.0.1:7002");
  expect(told).toHaveLength(2);
});

test("a node believes that it was revoked if the authority has signed it, whoever tells", () => {
  const revocation = cluster.authority.revoke(ada.state.self, bob.state.self, ada.nowMs);
  const forged = Uint8Array.from(revocation);
  forged[50]! ^= 1;
  dispatcher.onDatagram(sealed(DatagramKind.REVOCATION, forged), "127.0.0.1:7002");
  expect(ada.state.isRevoked(ada.state.self)).toBe(false);
  dispatcher.onDatagram(sealed(DatagramKind.REVOCATION, revocation), "127.0.0.1:7002");
  expect(ada.state.isRevoked(ada.state.self)).toBe(true);
});

test("to everybody only hellos are said; what is sealed under another key is left to who may know it", () => {
  expect(dispatcher.onMulticast(hello(), "127.0.0.1:5353")).toBe(true);
  expect(dispatcher.onMulticast(sealed(DatagramKind.MEMBERSHIP), "127.0.0.1:5353")).toBe(true);
  expect(dispatcher.onMulticast(new Uint8Array(100), "127.0.0.1:5353")).toBe(false);
  expect(hellos).toMatchObject([{ isMulticast: true }]);
  expect(ada.state.membership.stats.packetsIn).toBe(0);
});

test("a hello whose record is another node's is passed over", () => {
  const record = ada.state.description.record;
  dispatcher.onDatagram(sealed(DatagramKind.HELLO, encodeHello({ wantsAnswer: true, record })), "127.0.0.1:7002");
  expect(hellos).toEqual([]);
});

test("an unknown key at a member's address is fetched from there, once in ten seconds; at other addresses it is not", () => {
  const ring = new KeyRing();
  ring.restore([createClusterKey(ada.nowMs)], ada.nowMs);
  const foreign = new DatagramSeal(bob.state.self, ring, ada.nowMs);
  const datagram = () => foreign.seal(DatagramKind.MEMBERSHIP, new Uint8Array(1), ada.nowMs)!;
  dispatcher.onDatagram(datagram(), "127.0.0.1:9999");
  expect(exchanges).toEqual([]);
  for (let index = 0; index < 100; index++) dispatcher.onDatagram(datagram(), "127.0.0.1:7002");
  expect(exchanges).toEqual([bob.state.self]);
  ada.nowMs += 10_000;
  dispatcher.onDatagram(datagram(), "127.0.0.1:7002");
  expect(exchanges).toHaveLength(2);
});

test("a member is answered at the signed address where it was heard, whatever else is said in its name", () => {
  bob.state.describe({ addresses: ["127.0.0.1", "127.0.0.2"] });
  meet(ada, bob);
  dispatcher.onDatagram(sealed(DatagramKind.MEMBERSHIP), "127.0.0.2:7002");
  expect(ada.state.routes.resolve(bob.state.self)).toBe("127.0.0.2:7002");
  dispatcher.onDatagram(sealed(DatagramKind.MEMBERSHIP), "203.0.113.66:7002");
  expect(ada.state.routes.resolve(bob.state.self)).toBe("127.0.0.2:7002");
});

test("who is ignored for its clock is told by a hello, seldom, and is noted until it is heard", () => {
  const skew = () => ada.state.skews.current(ada.nowMs, ada.nowMs, true);
  bob.nowMs = ada.nowMs - 40 * MINUTE;
  for (let count = 0; count < 3; count++) dispatcher.onDatagram(hello(), "127.0.0.1:7002");
  dispatcher.onDatagram(sealed(DatagramKind.MEMBERSHIP), "127.0.0.1:7002");
  expect(toldOfSkew).toEqual([{ host: "127.0.0.1", port: 7002 }]);
  expect(skew()).toEqual({ node: bob.state.self, from: "127.0.0.1:7002", aheadMs: -40 * MINUTE });
  ada.nowMs += 30_000;
  dispatcher.onDatagram(hello(), "127.0.0.1:7002");
  expect(toldOfSkew).toHaveLength(2);
  bob.nowMs = ada.nowMs;
  dispatcher.onDatagram(sealed(DatagramKind.MEMBERSHIP), "127.0.0.1:7002");
  expect(skew()).toBeUndefined();
  bob.nowMs += 40 * MINUTE;
  expect(dispatcher.onMulticast(hello(), "127.0.0.1:5353")).toBe(true);
  expect(skew()?.aheadMs).toBe(40 * MINUTE);
  expect(toldOfSkew).toHaveLength(2);
});

test("nobody is told of the clock of a node that was removed", () => {
  ada.state.revoke(cluster.authority.revoke(bob.state.self, ada.state.self, ada.nowMs));
  bob.nowMs -= 40 * MINUTE;
  dispatcher.onDatagram(hello(), "127.0.0.1:7002");
  expect([ada.state.skews.current(ada.nowMs, ada.nowMs, true), toldOfSkew]).toEqual([undefined, []]);
});

test("a member behind a router is told when its datagrams come from a new address", () => {
  const sources = ["198.51.100.20:4000", "198.51.100.20:4000", "198.51.100.20:5000", "198.51.100.21:5000"];
  for (const from of sources) dispatcher.onDatagram(sealed(DatagramKind.MEMBERSHIP), from);
  expect(toldOfRemapping).toEqual(sources.slice(2));
});

test("a node that is told of a new mapping acts on it once in 3 s, and does not answer in kind", () => {
  for (const port of [4000, 4001, 4002]) dispatcher.onDatagram(sealed(DatagramKind.REMAPPED), `198.51.100.20:${port}`);
  expect([remappedBy, toldOfRemapping]).toEqual([[bob.state.self], []]);
});
