import { PORT_MAX } from "../../base/mod.ts";
import type { Dictionary } from "./bencode.ts";
import { copyOf } from "./binary_string.ts";
import { type Address, type Family, familyOf, ipOf, withPort } from "./compact_address.ts";
import { type Cryptography, itemFields, itemIn, targetOf } from "./dht_item.ts";
import { ANSWER_NODES, isLimited, type Limited, senderOf } from "./dht_options.ts";
import { type Id, ID_BYTES } from "./xor_distance.ts";
import type { ItemStore } from "./item_store.ts";
import { type Fields, isInteger, packContacts, type Query, type RefusalCode, stringAt } from "./krpc.ts";
import type { PeerStore } from "./peer_store.ts";
import type { RoutingTable } from "./routing_table.ts";
import { WriteTokens } from "./write_tokens.ts";

/**
 * The maximum number of peers in one answer, by IP family. With both node lists, the answer stays below 1,232 bytes and
 * is not fragmented.
 */
const ANSWER_PEERS = { 4: 64, 6: 25 } as const;
/** The maximum number of info-hashes in one answer to `sample_infohashes`. */
const SAMPLES_MAX = 20;
/** The interval in seconds that a crawler is asked to wait between samples (BEP 51). */
const SAMPLE_INTERVAL_SECS = 3_600;

/** The parts of a `DhtNode` that `QueryServer` uses. */
export interface ServerHost {
  readonly id: Id;
  readonly limited: Limited;
  readonly items: ItemStore;
  readonly peers: PeerStore;
  readonly cryptography: Cryptography;
  random(): number;
  /** Returns the routing table of an IP family; undefined if this machine has no DHT node of that family. */
  tableOf(family: Family): RoutingTable | undefined;
}

/** Answers the queries of BEP 5, 32, 44 and 51. */
export class QueryServer {
  readonly #tokens: WriteTokens;

  constructor(private readonly host: ServerHost) {
    this.#tokens = new WriteTokens(host.cryptography, () => host.random());
  }

  /** The fields of the answer, or the code to refuse with. */
  answer({ method, sender, args }: Query, from: Address, nowMs: number): Fields | RefusalCode {
    if (sender === undefined) return 203;
    if (method === "ping") return { id: this.host.id };
    if (method === "put") return this.#put(args, from, nowMs);
    const target = stringAt(args, "target", ID_BYTES);
    const infoHash = stringAt(args, "info_hash", ID_BYTES);
    switch (method) {
      case "find_node":
        return target === undefined ? 203 : this.#nodes(target, args, from);
      case "get":
        return target === undefined ? 203 : this.#get(target, args, from, nowMs);
      case "sample_infohashes":
        return target === undefined ? 203 : { ...this.#nodes(target, args, from), ...this.#samples() };
      case "get_peers":
        return infoHash === undefined ? 203 : this.#getPeers(infoHash, args, from, nowMs);
      case "announce_peer":
        return infoHash === undefined ? 203 : this.#announce(infoHash, args, from, nowMs);
      default: {
        // Treat an unknown method with a target as `find_node`, so that lookups of future extensions can pass through
        // this node.
        const near = target ?? infoHash;
        return near === undefined ? 204 : this.#nodes(near, args, from);
      }
    }
  }

  #nodes(target: Id, args: Dictionary, from: Address): Fields {
    const want = args.get("want");
    const named = (family: Family) => {
      const isWanted = Array.isArray(want) ? want.includes(`n${family}`) : family === familyOf(from);
      const table = isWanted ? this.host.tableOf(family) : undefined;
      return table && packContacts(table.closest(target, ANSWER_NODES));
    };
    return { id: this.host.id, nodes: named(4), nodes6: named(6) };
  }

  #get(target: Id, args: Dictionary, from: Address, nowMs: number): Fields {
    const fields = { ...this.#nodes(target, args, from), token: this.#tokens.issue(from, target, nowMs) };
    const item = this.host.items.get(target, nowMs);
    if (item === undefined) return fields;
    const known = args.get("seq");
    const isKnown = item.key !== undefined && isInteger(known) && item.seq <= known;
    return isKnown ? { ...fields, seq: item.seq } : { ...fields, ...itemFields(item) };
  }

  #put(args: Dictionary, from: Address, nowMs: number): Fields | RefusalCode {
    const { id, items, cryptography } = this.host;
    const salt = args.get("salt") ?? "";
    const cas = args.get("cas");
    const item = typeof salt === "string" ? itemIn(args, salt) : undefined;
    if (item === undefined || (cas !== undefined && !isInteger(cas))) return 203;
    const target = targetOf(item, cryptography);
    if (!this.#tokens.isValid(stringAt(args, "token"), from, target, nowMs)) return 203;
    return items.put(target, item, cas, nowMs) ?? { id };
  }

  #getPeers(infoHash: Id, args: Dictionary, from: Address, nowMs: number): Fields {
    const peers = this.host.peers.peers(infoHash, ANSWER_PEERS[familyOf(from)], nowMs);
    const token = this.#tokens.issue(from, infoHash, nowMs);
    return { ...this.#nodes(infoHash, args, from), token, values: peers.length === 0 ? undefined : peers };
  }

  #announce(infoHash: Id, args: Dictionary, from: Address, nowMs: number): Fields | RefusalCode {
    const { id, peers, limited } = this.host;
    const port = args.get("port");
    const isPort = typeof port === "number" && port >= 1 && port <= PORT_MAX;
    const peer = args.get("implied_port") ? from : isPort ? withPort(ipOf(from), port) : undefined;
    if (peer === undefined || !this.#tokens.isValid(stringAt(args, "token"), from, infoHash, nowMs)) return 203;
    return peers.announce(copyOf(infoHash), peer, isLimited(limited, from) ? senderOf(from) : peer, nowMs)
      ? { id }
      : 202;
  }

  #samples(): Fields {
    const { peers } = this.host;
    return {
      interval: SAMPLE_INTERVAL_SECS,
      num: peers.infoHashes.length,
      samples: peers.sample(SAMPLES_MAX).join(""),
    };
  }
}
