import { SECOND } from "../../../base/mod.ts";
import type { Item } from "../dht_item.ts";
import { ANSWER_NODES, K } from "../dht_options.ts";
import { compareDistance, type Id, sharedBits } from "../xor_distance.ts";
import { findItem } from "../item_and_peer_search.ts";
import { decodeKrpc, encodeReply, packContacts, stringAt } from "../krpc.ts";
import { secureId } from "../secure_node_id.ts";
import { publish, requestFor, type SimulatedDht, type SimulatedHost, simulatedItem } from "./simulated_dht.ts";

/** Between the beginnings of two operations. */
const SPACING_MS = 10;
/** Longer than any operation takes. */
const WAIT_MS_MAX = 20 * SECOND;

/** What puts and gets between random nodes have shown. Lists are sorted. */
export interface Figures {
  /** The share of gets that found their item. Operations whose own node left meanwhile are not counted. */
  readonly success: number;
  /** The share of the 20 nearest open nodes that a put has reached. */
  readonly coverage: number;
  /** Queries one after the other until the nearest node was found. */
  readonly hops: number[];
  /** To the first valid value. */
  readonly getMs: number[];
  readonly putMs: number[];
  readonly getQueries: number[];
  /** Queries that the busiest open node has served, as a multiple of the mean. */
  readonly loadSpread: number;
}

/** The value below which this share of a sorted list lies. */
export function quantile(sorted: readonly number[], share: number): number {
  return sorted[Math.min(Math.floor(sorted.length * share), sorted.length - 1)] ?? NaN;
}

/** Puts `count` items at random nodes, then gets each at another. */
export function measureLookups(dht: SimulatedDht, count: number): Figures {
  const lists = { hops: [] as number[], getMs: [] as number[], putMs: [] as number[], getQueries: [] as number[] };
  const servedBefore = new Map(dht.open.map((host) => [host, host.node.counters.served]));
  const written: Item[] = [];
  let reached = 0;
  let asked = 0;
  let found = 0;
  for (let index = 0; index < count; index++) {
    const item = simulatedItem(dht.newId());
    const { target } = requestFor(item, "write");
    dht.at(dht.chance.pick(dht.open), (node, startMs) =>
      publish(node, item, undefined, startMs, () => {
        written.push(item);
        lists.putMs.push(dht.nowMs - startMs);
        reached += dht.nearest(target, K).filter(({ node }) => node.items.get(target, dht.nowMs)).length;
      }));
    dht.run(SPACING_MS);
  }
  dht.run(WAIT_MS_MAX);
  for (const item of written) {
    const request = requestFor(item, "read");
    dht.at(dht.chance.pick(dht.open), (node, startMs) => {
      const onItem = (): void => void lists.getMs.push(dht.nowMs - startMs);
      findItem(node, { ...request, onItem }, startMs, (result) => {
        asked++;
        if (result.item?.value === item.value) found++;
        lists.hops.push(result.hops);
        lists.getQueries.push(result.queries);
      });
    });
    dht.run(SPACING_MS);
  }
  dht.run(WAIT_MS_MAX);
  for (const list of Object.values(lists)) list.sort((one, other) => one - other);
  const loads = [...servedBefore].map(([{ node }, before]) => node.counters.served - before);
  const loadSpread = Math.max(...loads) * loads.length / loads.reduce((sum, load) => sum + load);
  return { success: found / asked, coverage: reached / (K * written.length), loadSpread, ...lists };
}

/**
 * Surrounds a target with `factor` sybils for each of its 20 nearest honest nodes. They name only each other, take every put and
 * keep nothing. "chosen": their ids are nearer than any honest one and do not fit their addresses. "ground": the attacker has
 * enough addresses to find fitting ids among the honest ones.
 */
export function surround(dht: SimulatedDht, target: Id, factor: number, ids: "chosen" | "ground"): void {
  const edge = dht.nearest(target, K).at(-1)!.node.id;
  const sybils: SimulatedHost[] = [];
  while (sybils.length < factor * K) {
    const address = dht.newAddress();
    const id = ids === "chosen" ? dht.newId(target, sharedBits(target, edge) + 20) : secureId(address, dht.chance.next);
    if (compareDistance(target, id, edge) > 0) continue;
    const sybil = dht.add({ kind: "sybil", address, id });
    sybils.push(sybil);
    sybil.intercept = (from, packet) => {
      const query = decodeKrpc(packet);
      if (query?.kind !== "query") return;
      const near = stringAt(query.args, "target") ?? target;
      const named = sybils.map(({ node, address }) => ({ id: node.id, address }))
        .sort((one, other) => compareDistance(near, one.id, other.id)).slice(0, ANSWER_NODES);
      dht.send(sybil, from, encodeReply(query.transaction, from, { id, nodes: packContacts(named), token: "t" }));
    };
    // It makes itself known to all who are asked for the target.
    for (const { address } of dht.nearest(target, 2 * K)) {
      dht.at(sybil, (node) => node.ask(address, "ping", {}, { onEnd() {} }));
    }
    dht.run(SPACING_MS);
  }
  dht.run(SECOND);
}

/** The share of gets that succeed for items which were put after sybils had surrounded their targets. */
export function successAmongSybils(dht: SimulatedDht, factor: number, ids: "chosen" | "ground", keys: number): number {
  const READERS = 5;
  let found = 0;
  for (let index = 0; index < keys; index++) {
    const item = simulatedItem(dht.newId());
    surround(dht, requestFor(item, "write").target, factor, ids);
    dht.put(dht.chance.pick(dht.open), item);
    for (let reader = 0; reader < READERS; reader++) if (dht.get(dht.chance.pick(dht.open), item).item) found++;
    for (const host of dht.hosts.values()) if (host.kind === "sybil") dht.kill(host);
  }
  return found / (keys * READERS);
}
