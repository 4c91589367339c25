/** The agent's methods about the name that is delegated to the public nodes: part of `AgentMethods`. */

/** A public node as a name server of the delegated name. */
export interface NameServerNode {
  node: string;
  /** The host name for the node's NS record; null if the node has no public address, and so takes no part. */
  nameServer: string | null;
  /** The node's public IP addresses. */
  addresses: string[];
  /** Whether the node serves visitors now, so that the answers have its addresses. */
  isServing: boolean;
  /** Why the node does not answer at port 53; null if it does. */
  problem: string | null;
}

/** The delegated name, as one node sees it. */
export interface Delegation {
  name: string;
  /** The public nodes that have heard of the name, sorted by name. */
  nodes: NameServerNode[];
  /** Whether resolvers may still send visitors to the asked node, although another one could serve them. */
  isAwaited: boolean;
}

/** The zone that a public gateway serves for the delegated name. */
export interface PublicZone {
  name: string;
  /** The host names of the NS records. */
  nameServers: string[];
  /** The addresses of the public nodes that serve now, or else those of this node. */
  addresses: string[];
  /** This node's public addresses. */
  ownAddresses: string[];
  /** Whether visitors would meet closed ports if this gateway stopped now. */
  isAwaited: boolean;
}

/** The state of a gateway's name server. */
export interface NameServerReport {
  /** The host of the public HTTPS listener. */
  listenHost: string;
  /** Whether the gateway is about to stop, and waits to leave the answers. */
  isLeaving: boolean;
  /** Why port 53 is closed; null if it is open. */
  problem: string | null;
}

/** The agent's methods about the delegated name. */
export interface DelegationApi {
  /** Returns the delegated name and its servers; null if there is none. */
  delegation(): Promise<Delegation | null>; // @remote @idempotent
  /** Makes the public nodes answer for a name; null ends that. Throws ALREADY_EXISTS while another name is delegated. */
  setDelegation(name: string | null): Promise<void>; // @remote @idempotent
}
