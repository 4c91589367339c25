import { afterAll, expect, spyOn, test } from "bun:test";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../../test/harness/until.ts";
import { formatPublicKey } from "../../base/mod.ts";
import { eachInFolder, inLongRun, rejection } from "../../base/testing/mod.ts";
import { createKeyPair, keyPairOfSeed, privateKeyPem } from "../../net/identity/mod.ts";
import { openDatagramSocket } from "../../net/udp/mod.ts";
import { Random } from "../../base/sim/mod.ts";
import { SEQ_MAX } from "../core/dht_item.ts";
import { decodeKrpc, encodeQuery, itemFields, portOf, stringAt, targetOf, toBinary, toBytes } from "../core/mod.ts";
import { encodeRefusal } from "../core/krpc.ts";
import { mutatePacket } from "../core/testing/mutate_packet.ts";
import { CRYPTOGRAPHY, signItem } from "../network/item_signing.ts";
import type { DhtService } from "./dht_service.ts";
import { InstanceFiles } from "../persistence/per_instance_state_files.ts";
import { REPUBLISHED_MAX } from "../values/republish_list.ts";
import { restoreQueryRate, saveQueryRate } from "../persistence/rate_limiter_state_file.ts";
import { readSavedTable, saveTable } from "../persistence/routing_table_file.ts";
import { listenOf, LoopbackNodes } from "../testing/loopback_nodes.ts";

const shared = await LoopbackNodes.start(4);
const [ann, bob, cid] = shared.all as [DhtService, DhtService, DhtService];
await until(() => shared.all.every(({ network }) => network.nodes === 3), "four nodes to know each other");
afterAll(() => shared[Symbol.dispose]());

let folder = "";
eachInFolder((path) => folder = path);

const ipv6 = await openDatagramSocket({ host: "::1", port: 0, onDatagram() {} }).catch(() => undefined);
ipv6?.close();

test("each author has a value of their own under a key, and a reader has to choose among several", async () => {
  const { author } = await ann.store({ key: "color", value: "blue" });
  expect(await cid.get({ key: "color" })).toMatchObject({ value: "blue", author, seq: 1 });
  await bob.store({ key: "color", value: "red" });
  expect([(await ann.get({ key: "color" }))?.value, (await bob.get({ key: "color" }))?.value]).toEqual(["blue", "red"]);
  expect((await rejection(cid.get({ key: "color" }))).message).toContain('2 authors have the key "color"');
  expect(await cid.get({ key: "color", author: author! })).toMatchObject({ value: "blue" });
  expect([await bob.remove({ key: "color" }), await bob.remove({ key: "color" })]).toEqual([true, false]);
  expect(await cid.get({ key: "color" })).toMatchObject({ value: "blue" });
});

test("an unlisted value is found only by its author", async () => {
  const { author } = await ann.store({ key: "quiet", value: "x", unlisted: true });
  expect([await bob.get({ key: "quiet" }), (await bob.get({ key: "quiet", author: author! }))?.value]).toEqual([
    null,
    "x",
  ]);
});

test("nodes that share a key count on, and cas holds only for the current number", async () => {
  const team = createKeyPair();
  const write = (node: DhtService, cas?: number) =>
    node.store({
      key: "turn",
      value: `after ${cas}`,
      private_key: privateKeyPem(team),
      ...(cas !== undefined && { cas }),
    });
  expect(await write(ann, 0)).toMatchObject({ seq: 1, author: formatPublicKey(team.publicKey) });
  expect([(await write(bob)).seq, (await write(cid, 2)).seq]).toEqual([2, 3]);
  expect(await rejection(write(ann, 2))).toMatchObject({ code: "FAILED_PRECONDITION", data: { conflict: true } });
  expect((await Promise.all([write(ann), write(ann), write(ann)])).map(({ seq }) => seq)).toEqual([4, 5, 6]);
});

test("large and immutable values come back whole", async () => {
  const value = crypto.getRandomValues(new Uint8Array(20_000));
  expect(await ann.store({ key: "large", value })).toMatchObject({ chunks: 21 });
  expect((await bob.get({ key: "large" }))?.value).toEqual(value);
  const { hash } = await ann.store({ value: "Hello World!" });
  expect(await bob.get({ hash: hash.toUpperCase() })).toEqual({
    value: "Hello World!",
    hash: "e5f96f6f38320f0f33959cb4d3d656452117aadb",
  });
});

test("a watch shows a value come, change and end with its ttl", async () => {
  const values = bob.watch({ key: "mood", interval_secs: 1 });
  const next = async () => (await values.next()).value?.value ?? null;
  expect(await next()).toBeNull();
  await bob.store({ key: "mood", value: "calm" });
  expect(await next()).toBe("calm");
  await bob.store({ key: "mood", value: "gone soon", ttl_secs: 0.05 });
  while (await next() !== null);
  await values.return();
  expect(await cid.get({ key: "mood" })).toBeNull();
});

test("providers are those who have announced", async () => {
  await ann.announce({ key: "photos", port: 8080 });
  const { info_hash } = await bob.announce({ key: "photos" });
  expect(await cid.providers({ key: info_hash })).toEqual(["127.0.0.1:8080", listenOf(bob)].sort());
  expect([await bob.withdraw({ key: "photos" }), await bob.withdraw({ key: "photos" })]).toEqual([true, false]);
});

test("requests that cannot be are refused", async () => {
  const wrong = [
    ann.get({}),
    ann.get({ hash: "abc" }),
    ann.get({ key: "k", author: "ed25519:12" }),
    ann.store({ value: "x", cas: 1 }),
    ann.store({ key: "k", value: "x", cas: -1 }),
    ann.store({ key: "k", value: "x", ttl_secs: NaN }),
    ann.store({ key: "k", value: "x", private_key: "none" }),
    ann.announce({ key: "k", port: 0 }),
    ann.join({ addresses: ["a b"] }),
  ];
  expect(await Promise.all(wrong.map((call) => call.catch(({ code }) => code)))).toEqual(
    wrong.map(() => "INVALID_ARGUMENT"),
  );
  expect(() => ann.publications.assertHeadroom("more", REPUBLISHED_MAX)).toThrow("republishes at most");
});

test("a restarted node puts back what the network has lost, and sets a damaged file aside", async () => {
  using nodes = new LoopbackNodes();
  const options = { key: createKeyPair(), publicationsFile: join(folder, "published.json"), bootstrapNodes: [] };
  const first = await nodes.add(options);
  await first.store({ key: "kept", value: "x".repeat(2_000) });
  await first.store({ key: "kept", value: "y".repeat(2_000) });
  first.close();
  const other = await nodes.add({ bootstrapNodes: [] });
  await nodes.add({ ...options, bootstrapNodes: [listenOf(other)] });
  const found = await until(() => other.get({ key: "kept" }).catch(() => null), "the value to be republished");
  expect(found).toMatchObject({ value: "y".repeat(2_000), seq: 2 });
  writeFileSync(options.publicationsFile, '{"format":1,"publications":[["a",{"kept":[{}]}]]}');
  expect((await nodes.add(options)).publications.size).toBe(0);
  expect([existsSync(`${options.publicationsFile}.damaged`), nodes.logged.length]).toEqual([true, 1]);
});

test("a saved table has ids and nodes, but a node that is no longer public forgets them and its port", () => {
  const path = join(folder, "table");
  expect(saveTable(path, ann.network, true, [])).toContain(listenOf(bob));
  expect(readSavedTable(path, true)).toMatchObject({
    port: ann.network.port,
    ids: new Map([["127.0.0.1", ann.network.sockets[0]!.node.id]]),
    nodes: expect.arrayContaining([listenOf(bob)]),
  });
  expect(readSavedTable(path, false)).toMatchObject({
    port: 0,
    ids: new Map(),
    nodes: [],
  });
  writeFileSync(path, "{");
  expect(readSavedTable(path, true)).toBeUndefined();
});

test("a node that nobody answers does not say that there is nothing, and its watch keeps the last value", async () => {
  using nodes = await LoopbackNodes.start(1);
  const storingNode = nodes.all[0]!;
  const { author } = await storingNode.store({ key: "k", value: "one" });
  const reader = await nodes.add({ isReadOnly: true });
  const values = reader.watch({ key: "k", author: author!, interval_secs: 1 });
  expect((await values.next()).value?.value).toBe("one");
  // Refusals end a lookup at once, which silence does only after seconds.
  const { node, udp } = storingNode.network.sockets[0]!;
  const refusing = spyOn(node, "receive").mockImplementation((from, packet) =>
    udp.send(toBytes(encodeRefusal(decodeKrpc(packet)!.transaction, 202)), portOf(from), "127.0.0.1")
  );
  const reads = [reader.get({ key: "k" }), reader.providers({ key: "k" }), reader.remove({ key: "k" })];
  for (const { code } of await Promise.all(reads.map(rejection))) expect(code).toBe("UNAVAILABLE");
  const before = refusing.mock.calls.length;
  const next = values.next();
  await until(() => refusing.mock.calls.length > before, "the watch to ask");
  refusing.mockRestore();
  await storingNode.store({ key: "k", value: "two" });
  expect((await next).value?.value).toBe("two");
  await values.return();
});

test("a list of authors with the last sequence number is left alone", async () => {
  const owner = keyPairOfSeed(Bun.SHA256.hash("cell dht authors 1 frozen") as Uint8Array);
  const list = signItem(owner, "", SEQ_MAX, "0:");
  await (await cid.network.search({ target: targetOf(list, CRYPTOGRAPHY), salt: "", purpose: "write" })).put(list);
  const { author } = await ann.store({ key: "frozen", value: "x" });
  expect((await bob.get({ key: "frozen", author: author! }))?.value).toBe("x");
  expect([shared.logged.at(-1), (await bob.stats()).traffic.malformed]).toEqual([expect.stringContaining("frozen"), 0]);
});

test("a lookup goes to the value that get finds", async () => {
  await ann.store({ key: "traced", value: "x" });
  const steps = await Array.fromAsync(bob.lookup({ key: "traced" }));
  expect(steps.filter(({ kind }) => kind === "closest").map(({ has_value }) => has_value)).toEqual([true, true, true]);
});

test("a write is saved when it is answered, and another instance takes it over once its slot is free", async () => {
  using nodes = new LoopbackNodes();
  using first = InstanceFiles.take(folder);
  const heir = await nodes.add({ publicationsFile: first.publicationsFile });
  {
    using second = InstanceFiles.take(folder);
    await (await nodes.add({ publicationsFile: second.publicationsFile })).store({ key: "k", value: "v" });
    expect([...first.orphans()]).toEqual([]);
  }
  for (const file of first.orphans()) heir.publications.adopt(file);
  expect([heir.publications.size, [...first.orphans()]]).toEqual([1, []]);
});

test("a write that cannot be saved fails, and is saved once the disk takes it", async () => {
  using nodes = new LoopbackNodes();
  const running = join(folder, "later/running");
  const ending = join(folder, "later/ending");
  const first = await nodes.add({ publicationsFile: running });
  const second = await nodes.add({ publicationsFile: ending });
  const writes = [first.store({ key: "k", value: "v" }), second.announce({ key: "k" })];
  for (const { message } of await Promise.all(writes.map(rejection))) {
    expect(message).toContain("would forget it at a restart");
    expect(message).not.toContain("Nothing was changed");
  }
  mkdirSync(join(folder, "later"));
  second.close();
  expect(existsSync(ending)).toBe(true);
  await until(() => existsSync(running), "the next try");
  expect(await first.remove({ key: "k" })).toBe(true);
});

test("the node of a command takes over the rate limiter of the one before", async () => {
  using nodes = new LoopbackNodes();
  const before = (await nodes.add()).network;
  const after = (await nodes.add({ bootstrapNodes: [] })).network;
  for (let packet = 0; packet < 1_000; packet++) {
    before.sockets[0]!.node.rateLimiter.reserve("\xc0\0\x02\x07", performance.now());
  }
  saveQueryRate(join(folder, "pace"), before);
  const nowMs = performance.now();
  restoreQueryRate(join(folder, "pace"), after);
  expect(after.sockets[0]!.node.rateLimiter.reserve("\xc0\0\x02\x07", nowMs)).toBeGreaterThan(nowMs);
});

test.skipIf(ipv6 === undefined)("a node with both families writes to both networks", async () => {
  using nodes = new LoopbackNodes();
  const four = await nodes.add();
  const six = await nodes.add({ hosts: ["::1"], bootstrapNodes: [] });
  const both = await nodes.add({ hosts: ["127.0.0.1", "::1"], bootstrapNodes: [listenOf(four), listenOf(six)] });
  await both.store({ key: "wide", value: "x" });
  expect([(await four.get({ key: "wide" }))?.value, (await six.get({ key: "wide" }))?.value]).toEqual(["x", "x"]);
  expect((await both.stats()).sockets.map(({ buckets }) => buckets)).toEqual([[1], [1]]);
});

inLongRun("a live node takes 20,000 mutated packets, does not grow, and serves others meanwhile", async () => {
  using nodes = await LoopbackNodes.start(2);
  const [victim, other] = nodes.all as [DhtService, DhtService];
  await victim.store({ key: "k", value: "v" });
  const answers = new Map<string, ReturnType<typeof decodeKrpc>>();
  const socket = await openDatagramSocket({
    host: "127.0.0.1",
    port: 0,
    onDatagram: (datagram) => answers.set(decodeKrpc(toBinary(datagram))!.transaction, decodeKrpc(toBinary(datagram))),
  });
  const send = (packet: string) => socket.send(toBytes(packet), victim.network.port, "127.0.0.1");
  const id = "m".repeat(20);
  const item = signItem(createKeyPair(), "salt", 1, "d1:ali1eee");
  const target = targetOf(item, CRYPTOGRAPHY);
  send(encodeQuery("token", "get", { id, target }));
  const reply = await until(() => answers.get("token"), "a token");
  const token = reply.kind === "reply" ? stringAt(reply.values, "token") : undefined;
  const packets = [
    encodeQuery("aa", "find_node", { id, target, want: ["n4", "n6"] }),
    encodeQuery("aa", "get", { id, target, seq: 0 }),
    encodeQuery("aa", "put", { id, token, salt: "salt", cas: 1, ...itemFields(item) }),
    encodeQuery("aa", "announce_peer", { id, token, info_hash: target, implied_port: 1, port: 1 }),
    encodeQuery("aa", "sample_infohashes", { id, target }),
    `d1:rd2:id20:${id}e1:t2:aa1:y1:re`,
  ];
  const chance = new Random(Number(process.env["CELL_SEED"] ?? 1));
  const before = (await victim.stats()).items;
  for (let round = 0; round < 100; round++) {
    for (let count = 0; count < 200; count++) send(mutatePacket(chance.pick(packets), chance));
    expect((await other.get({ key: "k" }))?.value).toBe("v");
  }
  socket.close();
  const { items, peers, nodes: known, traffic } = await victim.stats();
  expect([items - before <= 1, peers <= 100, known]).toEqual([true, true, 1]);
  expect([traffic.malformed > 1_000, traffic.refused > 100]).toEqual([true, true]);
});
