import { addressText, type DhtNode, LOOKUP_BOUNDS_MS, toHex } from "../core/mod.ts";
import type { MultihomedDht } from "../network/mod.ts";
import type { Bar, Stats } from "../role_api.ts";

/** Returns the statistics of all DHT nodes of this machine, summed. */
export function networkStats({ sockets, nodes }: MultihomedDht): Omit<Stats, "key" | "published" | "relays"> {
  const sum = (of: (node: DhtNode) => number): number => sockets.reduce((total, { node }) => total + of(node), 0);
  const bars = (name: "hops" | "times", boundOf: (at: number) => number): Bar[] =>
    sockets[0]!.node.counters[name].map((_, at, { length }) => ({
      ...(at < length - 1 && { up_to: boundOf(at) }),
      count: sum(({ counters }) => counters[name][at]!),
    }));
  return {
    is_read_only: sockets[0]!.node.isReadOnly,
    sockets: sockets.map(({ node, listen, udp }) => ({
      id: toHex(node.id),
      listen,
      ...(node.address !== undefined && { address: addressText(node.address) }),
      udp: udp.kind,
      buckets: node.table.bucketSizes,
    })),
    nodes,
    items: sum(({ items }) => items.size),
    peers: sum(({ peers }) => peers.size),
    traffic: {
      packets_in: sum(({ counters }) => counters.packetsIn),
      packets_out: sum(({ counters }) => counters.packetsOut),
      bytes_in: sum(({ counters }) => counters.bytesIn),
      bytes_out: sum(({ counters }) => counters.bytesOut),
      served: sum(({ counters }) => counters.served),
      refused: sum(({ counters }) => counters.refused),
      malformed: sum(({ counters }) => counters.malformed),
      limited: sum(({ counters }) => counters.limited),
      banned: sum(({ bannedSenders }) => bannedSenders),
      timeouts: sum(({ counters }) => counters.timeouts),
    },
    lookups: {
      count: sum(({ counters }) => counters.lookups),
      hops: bars("hops", (at) => at),
      times_ms: bars("times", (at) => LOOKUP_BOUNDS_MS[at]!),
    },
  };
}
