import type { NodeId } from "../../../net/identity/mod.ts";
import type { NodeRecord } from "../node_record/node_record.ts";

/** A node to be reached over an authenticated stream. */
export interface StreamTarget {
  /** The id of the node that must answer; undefined if only an address is known, and any cluster node is acceptable. */
  readonly node: NodeId | undefined;
  /** Names and IP addresses, the best first. */
  readonly hosts: readonly string[];
  /** The UDP port for QUIC. */
  readonly nodePort: number;
  /** The TCP port for TLS. */
  readonly tlsPort: number;
}

/** Returns the stream target for a node's record. `heardFrom`, the source host of its datagram, is tried first. */
export function targetOf(record: NodeRecord, heardFrom?: string): StreamTarget {
  const hosts = heardFrom === undefined ? record.addresses : [heardFrom, ...record.addresses];
  return { node: record.nodeId, hosts: [...new Set(hosts)], nodePort: record.nodePort, tlsPort: record.tlsPort };
}
