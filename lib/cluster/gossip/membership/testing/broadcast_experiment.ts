import { SECOND, sum } from "../../../../base/mod.ts";
import type { SimulatedCluster, SimulatedNode } from "./simulated_cluster.ts";

/** The size of a node's signed status of a service. */
const RECORD_BYTES = 144;
/** The headers of Ethernet, IP and UDP, and the seal of a datagram. */
const PACKET_OVERHEAD_BYTES = 111;

/** The result of `runBroadcasts`. */
export interface BroadcastResult {
  /** The time until the last record arrived that was new to its receiver. */
  readonly convergedMs: number;
  /** The bytes that a node sent until the cluster was at rest again, with probes and headers. */
  readonly bytesPerNode: number;
  /** The deliveries that did not happen, which anti-entropy would have to repair. */
  readonly missed: number;
}

/** Lets each of the first `writers` nodes broadcast one record. Every node forwards the records that are new to it. */
export function runBroadcasts(cluster: SimulatedCluster, writers: number, mayUseRing: boolean): BroadcastResult {
  const { up, timeline, network } = cluster;
  const sentBytes = (): number =>
    sum(up.map(({ address }) => {
      const { bytesSent, packetsSent } = network.traffic(address);
      return bytesSent + packetsSent * PACKET_OVERHEAD_BYTES;
    }));
  const bytesBefore = sentBytes();
  const startMs = timeline.now;
  const known = cluster.nodes.map(() => new Uint8Array(writers));
  let missed = writers * up.length;
  let newsAtMs = startMs;
  let heardAtMs = startMs;
  const hear = (node: SimulatedNode, record: Uint8Array): void => {
    const writer = record[0]! * 256 + record[1]!;
    heardAtMs = timeline.now;
    if (known[node.number]![writer] === 1) return;
    known[node.number]![writer] = 1;
    missed--;
    newsAtMs = timeline.now;
    const usesRing = mayUseRing && !node.core.behindRouters.has(node.id);
    node.do((core, nowMs) => (core.broadcast(`${writer}`, record, nowMs, usesRing), []));
  };
  for (const node of up) {
    node.hostedCore = {
      onEffect: (effect) => effect.kind === "broadcast" && hear(node, effect.payload),
      answer: () => undefined,
    };
  }
  for (let writer = 0; writer < writers; writer++) {
    const record = new Uint8Array(RECORD_BYTES);
    new DataView(record.buffer).setUint16(0, writer);
    hear(up[writer]!, record);
  }
  cluster.runUntil(() => timeline.now - heardAtMs > SECOND, Infinity, "the broadcasts have ended");
  return { convergedMs: newsAtMs - startMs, bytesPerNode: (sentBytes() - bytesBefore) / up.length, missed };
}
