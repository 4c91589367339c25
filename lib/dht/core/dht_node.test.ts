import { expect, test } from "bun:test";
import { MINUTE, SECOND, seededRandom } from "../../base/mod.ts";
import { packAddress } from "./compact_address.ts";
import { type Item, itemFields, targetOf } from "./dht_item.ts";
import { DhtNode } from "./dht_node.ts";
import { type DhtOptions, ITEM_LIFETIME_MS } from "./dht_options.ts";
import { compareDistance } from "./xor_distance.ts";
import { contactsIn, decodeKrpc, encodeQuery, encodeReply, type Fields, type KrpcMessage, type Reply } from "./krpc.ts";
import { PENDING_QUERIES_MAX } from "./pending_queries.ts";
import { PEER_LIFETIME_MS, SENDER_PEERS_MAX, SWARM_PEERS_MAX } from "./peer_store.ts";
import { BAN_MS, SenderLimit, SENDERS_MAX, WINDOW_MS, WINDOW_PACKETS_MAX } from "./rate_limits.ts";
import { SIMULATED_CRYPTOGRAPHY as cryptography, simulatedItem } from "./testing/simulated_dht.ts";
import { ROTATION_MS } from "./write_tokens.ts";

const ID = "n".repeat(20);
const QUERIER_ID = "a".repeat(20);
const HASH = "h".repeat(20);
const LOCAL = packAddress("127.0.0.1", 1000);
const REMOTE = packAddress("192.0.2.7", 1000);

/** A node that is asked directly. */
class Lone {
  readonly sent: { to: string; message: KrpcMessage }[] = [];
  readonly node: DhtNode;
  nowMs = 0;

  constructor(options: Partial<DhtOptions> = {}, family: 4 | 6 = 4) {
    const send = (to: string, packet: string) => void this.sent.push({ to, message: decodeKrpc(packet)! });
    this.node = new DhtNode({ family, id: ID, port: 1, cryptography, random: seededRandom(1), send }, options, 0);
  }

  /** The fields of the answer, the code of a refusal, or undefined for silence. */
  ask(method: string, args: Fields = {}, from = LOCAL, isReadOnly = true) {
    this.sent.length = 0;
    this.node.receive(from, encodeQuery("tx", method, { id: QUERIER_ID, ...args }, isReadOnly), this.nowMs);
    const answer = this.sent[0]?.message;
    return answer?.kind === "reply"
      ? Object.fromEntries(answer.values)
      : answer?.kind === "refusal"
      ? answer.code
      : undefined;
  }

  fields(method: string, args: Fields, from = LOCAL) {
    return this.ask(method, args, from) as Record<string, string>;
  }

  put(item: Item, more: Fields = {}) {
    const { token } = this.fields("get", { target: targetOf(item, cryptography) });
    const answer = this.ask("put", { ...itemFields(item), salt: item.key && item.salt, token, ...more });
    return typeof answer === "number" ? answer : "stored";
  }

  get(item: Item, more: Fields = {}) {
    return this.fields("get", { target: targetOf(item, cryptography), ...more });
  }

  announce(from: string, more: Fields, info_hash = HASH) {
    return this.ask("announce_peer", {
      info_hash,
      token: this.fields("get_peers", { info_hash }, from)["token"],
      ...more,
    }, from);
  }
}

test("an answer tells the querying node its address, and wrong queries get the codes of BEP 5", () => {
  const lone = new Lone();
  expect([lone.ask("ping", {}, REMOTE), (lone.sent[0]!.message as Reply).seenAt]).toEqual([{ id: ID }, REMOTE]);
  const wrong = [lone.ask("ping", { id: "short" }), lone.ask("find_node"), lone.ask("get_peers", { info_hash: 1 })];
  expect([...wrong, lone.ask("put"), lone.ask("vote")]).toEqual([203, 203, 203, 203, 204]);
  expect(lone.ask("vote", { target: HASH })).toEqual({ id: ID, nodes: "" });
});

test("a querying node is pinged and enters the table by its answer, unless it is read-only or another address answers", () => {
  const lone = new Lone();
  lone.ask("ping", {}, REMOTE, true);
  expect(lone.sent.length).toBe(1);
  lone.ask("ping", {}, REMOTE, false);
  const pong = encodeReply(lone.sent[1]!.message.transaction, LOCAL, { id: QUERIER_ID });
  lone.node.receive(packAddress("192.0.2.8", 1000), pong, 1);
  expect(lone.node.table.size).toBe(0);
  lone.node.receive(REMOTE, pong, 1);
  expect(lone.fields("find_node", { target: HASH })["nodes"]).toBe(QUERIER_ID + REMOTE);
});

test("a node that is asked at one loopback address may answer from another, with the same port", () => {
  const lone = new Lone();
  lone.node.join([packAddress("127.0.0.2", 9045)], 0);
  const answer = encodeReply(lone.sent[0]!.message.transaction, LOCAL, { id: QUERIER_ID });
  lone.node.receive(packAddress("127.0.0.1", 9046), answer, 1);
  lone.node.receive(packAddress("192.0.2.8", 9045), answer, 1);
  expect(lone.node.table.size).toBe(0);
  lone.node.receive(packAddress("127.0.0.1", 9045), answer, 1);
  expect(lone.node.table.size).toBe(1);
});

test("a read-only node answers nothing and marks its queries", () => {
  const lone = new Lone({ isReadOnly: true });
  expect(lone.ask("ping")).toBeUndefined();
  lone.node.join([REMOTE], 0);
  expect(lone.sent[0]!.message).toMatchObject({ method: "find_node", isReadOnly: true });
});

test("answers name 8 nodes of the querying node's family, or of those that it wants", () => {
  const four = new Lone();
  const six = new Lone({}, 6);
  four.node.sibling = six.node;
  for (let port = 1; port <= 12; port++) {
    four.node.table.answered({ id: `${port}`.padEnd(20), address: packAddress("127.0.0.1", port) }, 0);
    six.node.table.answered({ id: `${port}`.padEnd(20), address: packAddress("::1", port) }, 0);
  }
  const counts = (want?: string[]) => {
    four.ask("find_node", { target: HASH, want });
    return ([4, 6] as const).map((family) => contactsIn((four.sent[0]!.message as Reply).values, family).length);
  };
  expect([counts(), counts(["n6"]), counts(["n4", "n6"])]).toEqual([[8, 0], [0, 8], [8, 8]]);
});

test("a token is good for one IP address and one key, through one change of the secret", () => {
  const lone = new Lone();
  const { token } = lone.fields("get_peers", { info_hash: HASH }, REMOTE);
  const announce = (from: string, info_hash = HASH) => lone.ask("announce_peer", { info_hash, port: 80, token }, from);
  expect([announce(packAddress("192.0.2.8", 1000)), announce(REMOTE, QUERIER_ID)]).toEqual([203, 203]);
  lone.nowMs = 2 * ROTATION_MS - 1;
  expect(announce(packAddress("192.0.2.7", 2000))).toEqual({ id: ID });
  lone.nowMs = 2 * ROTATION_MS;
  expect(announce(REMOTE)).toBe(203);
});

test("peers are stored with their port or the implied one, are sampled, and expire", () => {
  const lone = new Lone();
  expect([lone.announce(REMOTE, { port: 0 }), lone.announce(REMOTE, { port: 65_536 })]).toEqual([203, 203]);
  lone.announce(REMOTE, { port: 80 });
  lone.announce(REMOTE, { port: 81, implied_port: 1 });
  expect(lone.ask("get_peers", { info_hash: HASH })).toMatchObject({ values: [packAddress("192.0.2.7", 80), REMOTE] });
  expect(lone.ask("sample_infohashes", { target: ID })).toMatchObject({ num: 1, samples: HASH, interval: 3_600 });
  lone.node.tick(lone.nowMs = PEER_LIFETIME_MS);
  expect([lone.fields("get_peers", { info_hash: HASH })["values"], lone.node.peers.size]).toEqual([undefined, 0]);
});

test("one sender cannot fill a swarm, and swarms and their peers are bounded", () => {
  const lone = new Lone({ swarmsMax: 2 });
  for (let port = 1; port <= 20; port++) lone.announce(REMOTE, { port });
  expect(lone.node.peers.size).toBe(SENDER_PEERS_MAX);
  for (let port = 1; port <= 200; port++) lone.announce(LOCAL, { port });
  expect([lone.node.peers.size, lone.fields("get_peers", { info_hash: HASH })["values"]!.length]).toEqual([
    SWARM_PEERS_MAX,
    64,
  ]);
  const answers = ["o", "l", "A"].map((letter) => lone.announce(LOCAL, { port: 1 }, letter.repeat(20)));
  expect([answers[2], lone.node.peers.infoHashes]).toEqual([202, ["o".repeat(20), "l".repeat(20)]]);
});

test("a mutable item follows the rules of BEP 44", () => {
  const lone = new Lone();
  const second = simulatedItem("salt", 2);
  expect([lone.put(second), lone.put(second)]).toEqual(["stored", "stored"]);
  expect([lone.put(simulatedItem("salt", 1)), lone.put(simulatedItem("salt", 2, "other"))]).toEqual([302, 302]);
  expect([lone.put({ ...second, seq: 3 }), lone.put(simulatedItem("salt", 3), { cas: 1 })]).toEqual([206, 301]);
  expect([lone.put(simulatedItem("s".repeat(65))), lone.put(simulatedItem("s", 1, "x".repeat(997)))]).toEqual([
    207,
    205,
  ]);
  expect([lone.put(second, { token: "guess" }), lone.put(second, { sig: "short" })]).toEqual([203, 203]);
  expect(lone.get(second)).toMatchObject({ k: second.key, seq: 2, sig: second.signature, v: "salt 2" });
  expect(Object.keys(lone.get(second, { seq: 2 }))).toEqual(["id", "nodes", "seq", "token"]);
  expect([lone.put(simulatedItem("salt", 3), { cas: 2 }), lone.put(simulatedItem("s", 1, "x".repeat(996)))])
    .toEqual(["stored", "stored"]);
});

test("an item expires two hours after its last put", () => {
  const lone = new Lone();
  const item = { value: "li1e1:ae" };
  lone.put(item);
  lone.nowMs = 60 * MINUTE;
  lone.put(item);
  lone.nowMs += ITEM_LIFETIME_MS - 1;
  expect(lone.get(item)).toMatchObject({ v: [1, "a"] });
  lone.node.tick(++lone.nowMs);
  expect([lone.get(item)["v"], lone.node.items.size]).toEqual([undefined, 0]);
});

test("a full store keeps the items nearest to its node", () => {
  const lone = new Lone({ itemsMax: 5 });
  const items = Array.from({ length: 40 }, (_, index) => ({ value: `i${index}e` }));
  expect(items.map((item) => lone.put(item))).toContain(202);
  items.sort((one, other) => compareDistance(ID, targetOf(one, cryptography), targetOf(other, cryptography)));
  expect(items.filter((item) => "v" in lone.get(item))).toEqual(items.slice(0, 5));
});

test("the 51st packet in 10 s bans its sender for 5 minutes; loopback is exempt unless limits are for all", () => {
  const answered = (lone: Lone, from: string) =>
    Array.from({ length: 60 }, () => lone.ask("ping", {}, from)).filter(Boolean).length;
  const lone = new Lone();
  expect([answered(lone, REMOTE), answered(lone, packAddress("192.0.2.8", 1)), answered(lone, LOCAL)]).toEqual([
    50,
    50,
    60,
  ]);
  lone.nowMs = BAN_MS - 1;
  expect(answered(lone, REMOTE)).toBe(0);
  lone.nowMs = BAN_MS + WINDOW_MS;
  expect([answered(lone, REMOTE), answered(new Lone({ limited: "all" }), LOCAL)]).toEqual([50, 50]);
});

test("forged senders fill no memory", () => {
  const limit = new SenderLimit();
  for (let sender = 0; sender < SENDERS_MAX + 10; sender++) {
    for (let packet = 0; packet <= WINDOW_PACKETS_MAX; packet++) limit.admits(`${sender}`, 0);
  }
  expect(limit.banned).toBe(SENDERS_MAX);
});

test("a query is sent again after 1 s and fails after 15 s, and open queries are bounded", () => {
  const { node, sent } = new Lone();
  const heard: [string, number][] = [];
  node.ask(LOCAL, "ping", {}, {
    onSlow: () => heard.push(["slow", node.nowMs]),
    onEnd: () => heard.push(["end", node.nowMs]),
  });
  while (heard.length < 2) node.tick(node.nextAtMs);
  expect([heard, sent.length]).toEqual([[["slow", SECOND], ["end", 15 * SECOND]], 2]);
  const taken = Array.from({ length: PENDING_QUERIES_MAX + 1 }, () => node.ask(LOCAL, "ping", {}, { onEnd() {} }));
  expect(taken.indexOf(false)).toBe(PENDING_QUERIES_MAX);
});

test("a sender that asks from ever new ports is pinged back once at a time, and delays no query", () => {
  const lone = new Lone();
  let pingBacks = 0;
  for (let port = 1; port <= 400; port++) {
    lone.node.tick(lone.nowMs += 250);
    lone.ask("ping", {}, packAddress("192.0.2.7", port), false);
    pingBacks += lone.sent.length - 1;
  }
  expect([pingBacks, lone.node.rateLimiter.reserve(REMOTE.slice(0, 4), lone.nowMs)]).toEqual([7, lone.nowMs]);
});
