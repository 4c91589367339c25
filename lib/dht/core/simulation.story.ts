import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { inSoak, IS_DEEP_SOAK, soakSize } from "../../base/testing/mod.ts";
import { forEachSeed } from "../../base/sim/mod.ts";
import { packAddress, portOf, withPort } from "./compact_address.ts";
import { ALPHA, K } from "./dht_options.ts";
import { findItem, findPeers, type ItemResult } from "./item_and_peer_search.ts";
import { LOOKUP_QUERIES_MAX, type LookupEvent, type LookupResult } from "./iterative_lookup.ts";
import { decodeKrpc, encodeRefusal, encodeReply, packContacts } from "./krpc.ts";
import { itemFields } from "./dht_item.ts";
import { announcePeer } from "./send_put_and_announce.ts";
import { isSecureId, secureId } from "./secure_node_id.ts";
import { mutatePacket } from "./testing/mutate_packet.ts";
import { publish, requestFor, SimulatedDht, type SimulatedHost, simulatedItem } from "./testing/simulated_dht.ts";
import { measureLookups, quantile, successAmongSybils } from "./testing/measure_lookups.ts";

/** A test under one fixed seed; a soak tries fresh ones too. */
function seeded(name: string, run: (seed: number) => void, count = soakSize(1, 6)): void {
  test(name, () => forEachSeed({ file: import.meta.path, test: name, count }, run));
}

function lookUp(dht: SimulatedDht, from: SimulatedHost, target: string, onEvent?: (event: LookupEvent) => void) {
  return dht.await<LookupResult>(
    from,
    (node, nowMs, onDone) => node.lookup({ method: "find_node", target, count: K, onEvent, onDone }, nowMs),
  );
}

/** Has a host answer each query with what `answer` makes of its own answer. */
function tamper(dht: SimulatedDht, answer: (packet: string, from: SimulatedHost) => string | undefined): void {
  const send = dht.send.bind(dht);
  dht.send = (from, to, packet) => {
    const changed = packet.endsWith("1:y1:qe") ? packet : answer(packet, from);
    if (changed !== undefined) send(from, to, changed);
  };
}

seeded("100 nodes that joined one by one find every item at its 20 nearest nodes", (seed) => {
  const { success, coverage, hops } = measureLookups(new SimulatedDht({ seed }).grow(100), 20);
  expect([success, coverage > 0.97, quantile(hops, 0.5) <= 3]).toEqual([1, true, true]);
});

seeded("a lookup among 1,000 finds exactly the 20 nearest, although answers name 8", (seed) => {
  const dht = new SimulatedDht({ seed }).settle(1_000);
  const reader = dht.join({ isReadOnly: true });
  dht.run(3 * SECOND);
  for (let round = 0; round < 10; round++) {
    const target = dht.newId();
    const events: LookupEvent[] = [];
    const { closest, hops } = lookUp(dht, reader, target, (event) => events.push(event));
    expect(closest.map(({ address }) => address)).toEqual(dht.nearest(target, K).map(({ address }) => address));
    expect([events.findIndex(({ kind }) => kind !== "ask"), hops <= 5]).toEqual([ALPHA, true]);
    const asked = events.filter(({ kind }) => kind === "ask").map(({ contact }) => contact.address);
    expect(new Set(asked).size).toBe(asked.length);
  }
});

seeded("items are found with 5 % loss, 10 % behind NAT and 10 % silent", (seed) => {
  const dht = new SimulatedDht({ seed, loss: 0.05, natShare: 0.1, silentShare: 0.1 }).settle(200);
  expect(measureLookups(dht, 30).success).toBe(1);
});

seeded("items are found while sessions last 5 minutes", (seed) => {
  const dht = new SimulatedDht({ seed }).settleInChurn(100, 5 * MINUTE);
  expect(measureLookups(dht, 20).success).toBe(1);
});

seeded("an item survives any 19 of its 20 storing nodes, and is back at 20 after the next republish", (seed) => {
  const dht = new SimulatedDht({ seed }).settle(120);
  const item = simulatedItem("salt");
  const author = dht.nearest(requestFor(item, "read").target, 120).at(-1)!;
  expect(dht.put(author, item).copies).toBe(K);
  const storingNodes = dht.nearest(requestFor(item, "read").target, K);
  // Under odd seeds the farthest one lives: no answer about the target names it.
  const survivor = seed % 2 === 1 ? storingNodes.at(-1)! : dht.chance.pick(storingNodes);
  for (const storingNode of storingNodes) if (storingNode !== survivor) dht.kill(storingNode);
  for (let reader = 0; reader < 5; reader++) expect(dht.get(dht.chance.pick(dht.open), item).item).toEqual(item);
  dht.at(author, (node, nowMs) => node.republisher.keep("name", [{ item }], 0, nowMs));
  expect(dht.run(MINUTE).storingNodes(item).length).toBeGreaterThanOrEqual(K);
});

test("a publisher backs off at 20 copies and still renews them in time; without it they expire", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(25);
  const author = dht.open[0]!;
  const item = simulatedItem("salt");
  const putsAt = new Set<number>();
  const send = dht.send.bind(dht);
  dht.send = (from, to, packet) => {
    if (packet.includes("1:q3:put")) putsAt.add(Math.floor(dht.nowMs / MINUTE / 10) * 10);
    send(from, to, packet);
  };
  const { copies } = dht.put(author, item);
  dht.at(
    author,
    (node, nowMs) => node.republisher.keep("name", [{ item }, { infoHash: "i".repeat(20), port: 80 }], copies, nowMs),
  );
  expect([dht.run(125 * MINUTE).storingNodes(item).length, [...putsAt]]).toEqual([K, [0, 110]]);
  const peers = dht.await(
    dht.open[1]!,
    (node, nowMs, done) => findPeers(node, "i".repeat(20), nowMs, ({ peers }) => done(peers)),
  );
  expect(peers).toEqual([author.address.slice(0, 4) + "\0P"]);
  dht.kill(author);
  expect(dht.run(106 * MINUTE).storingNodes(item)).toEqual([]);
});

test("what a node has put while it was alone spreads when others come", () => {
  const dht = new SimulatedDht({ seed: 1 });
  const author = dht.add();
  const item = simulatedItem("salt");
  dht.at(author, (node, nowMs) => node.republisher.keep("name", [{ item }], dht.put(author, item).copies, nowMs));
  expect(dht.grow(30).run(MINUTE).storingNodes(item).length).toBeGreaterThanOrEqual(K);
});

seeded("tables converge after a partition that has outlasted every contact", (seed) => {
  const dht = new SimulatedDht({ seed }).grow(40);
  for (const [index, host] of dht.open.entries()) host.side = index % 2;
  dht.run(20 * MINUTE);
  const crossSideEntries = dht.open.flatMap(({ node, side }) =>
    [...node.table.entries()].filter(({ address }) => dht.hosts.get(address)!.side !== side)
  );
  expect(crossSideEntries).toEqual([]);
  for (const host of dht.open) host.side = 0;
  const { success, coverage } = measureLookups(dht.run(20 * MINUTE), 10);
  expect([success, coverage > 0.97]).toEqual([1, true]);
});

test("sybils with chosen ids hide nothing, at ten for each honest node", () => {
  expect(successAmongSybils(new SimulatedDht({ seed: 1 }).settle(200), 10, "chosen", 1)).toBe(1);
});

test("a path that a liar leads in circles neither stops the others nor goes on for ever", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(300);
  const item = simulatedItem("salt");
  const reader = dht.add({ isReadOnly: true });
  const { target } = requestFor(item, "read");
  dht.put(dht.open[1]!, item);
  // Each liar names new ones that are nearer still. At private addresses any id counts as verified.
  let liars = 0;
  const liar = () => {
    const host = dht.add({
      kind: "sybil",
      address: packAddress(`10.0.${++liars >> 8}.${liars & 0xff}`, 1),
      id: withPort(target.slice(0, -2), (0xffff - liars) ^ portOf(target)),
    });
    host.intercept = (from, packet) => {
      const nodes = packContacts(Array.from({ length: 8 }, liar));
      dht.send(host, from, encodeReply(decodeKrpc(packet)!.transaction, from, { id: host.node.id, nodes }));
    };
    return { id: host.node.id, address: host.address };
  };
  const honest = dht.open.slice(0, 2).map(({ node, address }) => ({ id: node.id, address }));
  for (const contact of [liar(), ...honest]) reader.node.table.answered(contact, 0);
  const { queries, item: found } = dht.get(reader, item);
  expect([found, queries]).toEqual([item, LOOKUP_QUERIES_MAX]);
});

test("forged and older items lose against the newest signed one", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(30);
  const old = simulatedItem("salt", 1);
  const item = simulatedItem("salt", 2);
  dht.put(dht.open[0]!, item);
  const lies = [old, { ...item, seq: 9 }, simulatedItem("pepper", 9), { value: "3:lie" }];
  const reader = dht.nearest(requestFor(item, "read").target, 30).at(-1)!;
  for (const [index, host] of dht.storingNodes(item).slice(1).entries()) {
    host.intercept = (from, packet) =>
      dht.send(
        host,
        from,
        encodeReply(decodeKrpc(packet)!.transaction, from, {
          id: host.node.id,
          ...itemFields(lies[index % 5] ?? lies[1]!),
        }),
      );
  }
  const seen: unknown[] = [];
  const request = { ...requestFor(item, "read"), onItem: (one: unknown) => seen.push(one) };
  expect(dht.await(reader, (node, nowMs, done) => findItem(node, request, nowMs, done))).toMatchObject({ item });
  expect(new Set(seen)).toEqual(new Set([old, item]));
});

test("peers may omit nodes beside a value, answer 302 for an equal seq, or drop a put silently", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(60);
  const item = simulatedItem("salt");
  const author = dht.nearest(requestFor(item, "read").target, 60).at(-1)!;
  dht.put(author, item);
  const silent = dht.storingNodes(item)[0];
  tamper(dht, (packet, from) => {
    const { transaction, values } = decodeKrpc(packet) as { transaction: string; values: Map<string, string> };
    if (values.has("v")) {
      return encodeReply(transaction, author.address, {
        id: from.node.id,
        token: values.get("token"),
        ...itemFields(item),
      });
    }
    return values.size > 1 ? packet : from === silent ? undefined : encodeRefusal(transaction, 302);
  });
  const { copies, refusals } = dht.put(author, item);
  expect([copies > K / 2, copies + refusals.length, dht.get(author, item).item]).toEqual([true, K - 1, item]);
});

seeded("mutated answers make no node throw, and every operation ends", (seed) => {
  const dht = new SimulatedDht({ seed }).settle(50);
  tamper(dht, (packet) => dht.chance.withProbability(0.3) ? mutatePacket(packet, dht.chance) : packet);
  const { success, getQueries } = measureLookups(dht, 20);
  expect([success, getQueries.length]).toEqual([1, 20]);
});

test("a node learns its address and takes an id that fits it; one liar does not move it", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(50);
  const liar = dht.open[0]!;
  const elsewhere = dht.newAddress();
  tamper(dht, (packet, from) => from === liar ? `d2:ip6:${elsewhere}${packet.slice(13)}` : packet);
  const host = dht.add({ id: dht.newId() });
  dht.at(host, (node, nowMs) => node.join([liar.address], nowMs));
  dht.run(MINUTE);
  expect([host.node.address, isSecureId(host.node.id, host.address)]).toEqual([host.address, true]);
  expect(lookUp(dht, dht.open[1]!, host.node.id).closest[0]!.address).toBe(host.address);
});

test("a node of IPv6 enters through its sibling's answers, and the tables stay apart", () => {
  const dht = new SimulatedDht({ seed: 1 });
  const pairs = [1, 2, 3].map((index) => {
    const address = packAddress(`2001:db8:${index}::1`, 1);
    const four = dht.add();
    const six = dht.add({ address, id: secureId(address, dht.chance.next) });
    four.node.sibling = six.node;
    six.node.sibling = four.node;
    return { four, six };
  });
  dht.at(pairs[1]!.six, (node, nowMs) => node.join([pairs[0]!.six.address], nowMs));
  dht.run(SECOND).at(pairs[2]!.four, (node, nowMs) => node.join([pairs[0]!.four.address], nowMs));
  dht.run(5 * SECOND);
  const lengths = ({ node }: SimulatedHost) => [...node.table.entries()].map(({ address }) => address.length);
  expect([lengths(pairs[2]!.four), lengths(pairs[2]!.six)]).toEqual([[6], [18, 18]]);
});

test("a node whose only peer has died reads its own copy after 5 s, and then after 1 s", () => {
  const dht = new SimulatedDht({ seed: 1 }).grow(2);
  const host = dht.open[0]!;
  const item = simulatedItem("salt");
  dht.put(host, item);
  dht.kill(dht.open[1]!);
  for (const seconds of [5, 1]) {
    const startMs = dht.nowMs;
    expect([dht.get(host, item).item, Math.round((dht.nowMs - startMs) / SECOND)]).toEqual([item, seconds]);
  }
});

test("a burst of puts in a small network is paced, and gets nobody banned", () => {
  const dht = new SimulatedDht({ seed: 1 }).grow(3);
  const copies: number[] = [];
  dht.at(dht.open[0]!, (node, nowMs) => {
    for (let index = 0; index < 60; index++) {
      publish(node, simulatedItem(`${index}`), undefined, nowMs, (written) => copies.push(written.copies));
    }
  });
  dht.run(MINUTE);
  expect([copies, dht.open.map(({ node }) => node.counters.limited)]).toEqual([new Array(60).fill(3), [0, 0, 0]]);
});

test("a read finds the newest item although the ten nearest storing nodes have missed it", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(60);
  const old = simulatedItem("salt", 1);
  const item = simulatedItem("salt", 2);
  const near = dht.nearest(requestFor(item, "read").target, 60);
  dht.put(near[59]!, old);
  for (const host of near.slice(0, 10)) host.side = 1;
  dht.put(near[59]!, item);
  for (const host of near) host.side = 0;
  for (const reader of near.slice(40, 50)) expect(dht.get(reader, item).item).toEqual(item);
});

test("a signed item does not pass for the immutable one of its target", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(5);
  const item = simulatedItem("");
  dht.put(dht.open[0]!, item);
  const find = (salt: string | undefined) =>
    dht.await<ItemResult>(
      dht.open[1]!,
      (node, nowMs, done) => findItem(node, { ...requestFor(item, "read"), salt }, nowMs, done),
    ).item;
  expect([find(""), find(undefined)]).toEqual([item, undefined]);
});

test.each(["1:q9:find_node", "1:q7:unknown"])(
  "nodes that store no items take no storing node's place: %s",
  (method) => {
    const dht = new SimulatedDht({ seed: 1 }).settle(100);
    for (const host of dht.open.slice(50)) {
      host.intercept = (from, packet) => {
        const changed = packet.replace("1:q3:get", method);
        host.node.receive(
          from,
          changed.includes("unknown") ? changed.replace("6:target", "6:ignore") : changed,
          dht.nowMs,
        );
      };
    }
    expect(dht.put(dht.open[0]!, simulatedItem("salt")).copies).toBe(K);
  },
);

test("an announcement without a port names the node's own, for storing nodes that ignore implied_port", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(2);
  const [host, storingNode] = dht.open as [SimulatedHost, SimulatedHost];
  const infoHash = dht.newId();
  storingNode.intercept = (from, packet) =>
    storingNode.node.receive(from, packet.replace("12:implied_porti1e", ""), dht.nowMs);
  dht.await(
    host,
    (node, nowMs, done) => findPeers(node, infoHash, nowMs, (found) => announcePeer(node, found, 0, node.nowMs, done)),
  );
  expect(storingNode.node.peers.peers(infoHash, 2, dht.nowMs)).toEqual([host.address]);
});

test("a node announces again as soon as it knows of a new address", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(20);
  const host = dht.open[0]!;
  const infoHash = dht.newId();
  const address = dht.newAddress();
  dht.at(host, (node, nowMs) => node.republisher.keep("name", [{ infoHash, port: 0 }], 0, nowMs));
  dht.run(MINUTE).hosts.delete(host.address);
  dht.hosts.set(address, Object.assign(host, { address }));
  lookUp(dht, host, infoHash);
  dht.run(2 * MINUTE);
  expect(dht.open[1]!.node.peers.peers(infoHash, 2, dht.nowMs)).toContain(address);
});

for (const sessionMinutes of IS_DEEP_SOAK ? [60, 15, 5] : [60]) {
  inSoak(`1,000 nodes with all faults find 99 % at sessions of ${sessionMinutes} minutes`, () => {
    const dht = new SimulatedDht({ seed: sessionMinutes, loss: 0.05, natShare: 0.1, silentShare: 0.1 }).grow(1_000);
    expect(measureLookups(dht.churn(sessionMinutes * MINUTE).run(30 * MINUTE), 500).success).toBeGreaterThanOrEqual(
      0.99,
    );
  });
}

inSoak("10,000 nodes find 99.9 % within 5 hops at the median, and in a deep soak 99 % under churn", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(10_000);
  const { success, hops } = measureLookups(dht, 1_000);
  expect([success >= 0.999, quantile(hops, 0.5) <= 5]).toEqual([true, true]);
  if (!IS_DEEP_SOAK) return;
  expect(measureLookups(dht.churn(15 * MINUTE).run(15 * MINUTE), 1_000).success).toBeGreaterThanOrEqual(0.99);
});

inSoak("sybils around a key hide nothing with chosen ids, and less than half with ground ones", () => {
  const dht = new SimulatedDht({ seed: 1 }).settle(1_000);
  for (const factor of [1, 5, 10]) {
    expect(successAmongSybils(dht, factor, "chosen", 10)).toBe(1);
    expect(successAmongSybils(dht, factor, "ground", 20)).toBeGreaterThan(0.5);
  }
});
