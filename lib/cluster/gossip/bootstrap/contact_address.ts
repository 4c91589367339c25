import { formatAddress, PORT_MAX } from "../../../base/mod.ts";
import type { NodeFacts } from "../node_record/node_record.ts";
import { parseAddress, type SocketAddress } from "../transport/socket_address.ts";

/** Where a node of the cluster may be found. */
export interface Contact {
  /** The node's host and UDP gossip port. */
  readonly gossip: SocketAddress;
  /** The agent's port, for streams; undefined if unknown. */
  readonly nodePort: number | undefined;
}

const PORT = /^[1-9][0-9]{0,4}$/;

/** Returns a node's contact address: its first host and its ports. */
export function contactOf({ addresses, gossipPort, nodePort }: NodeFacts): Contact {
  return { gossip: { host: addresses[0]!, port: gossipPort }, nodePort: nodePort === 0 ? undefined : nodePort };
}

/**
 * Formats a contact as HOST:GOSSIPPORT/NODEPORT, such as "192.0.2.7:9044/9043". Omits the node port if it is unknown.
 */
export function formatContact({ gossip, nodePort }: Contact): string {
  return nodePort === undefined
    ? formatAddress(gossip.host, gossip.port)
    : `${formatAddress(gossip.host, gossip.port)}/${nodePort}`;
}

/** Reads HOST:PORT or HOST:PORT/NODEPORT; undefined for anything else. */
export function parseContact(text: string): Contact | undefined {
  const [address = "", port, ...more] = text.split("/");
  const gossip = parseAddress(address);
  const isPort = port === undefined || (PORT.test(port) && Number(port) <= PORT_MAX);
  if (gossip === undefined || !isPort || more.length > 0) return undefined;
  return { gossip, nodePort: port === undefined ? undefined : Number(port) };
}
