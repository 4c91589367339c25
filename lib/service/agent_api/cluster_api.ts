/** The node agent's methods about the cluster: part of `AgentMethods`. */
import type { Coordinate } from "../../vivaldi/mod.ts";

/**
 * The state of a node's network. "failed" means that it should be on and is not; "off", "left" and "removed" give the
 * reason why it is off.
 */
export type NetworkState = "off" | "starting" | "on" | "failed" | "left" | "removed";

/** Whether this node is connected to its cluster, and if not, why. */
export interface NetworkCondition {
  state: NetworkState;
  /** Why this node is cut off from its cluster, with advice; null if there is no problem. */
  problem: string | null;
  /** A probable misconfiguration that does not affect local services, with advice; null if there is none. */
  warning: string | null;
}

/** This node's identity and network state in its cluster. */
export interface ClusterStatus {
  /** The cluster's id: 32 hexadecimal digits derived from the founder's key. */
  cluster: string;
  /** The node's id: 32 hexadecimal digits derived from its key. */
  nodeId: string;
  /** The node's name. */
  node: string;
  region: string;
  zone: string;
  /** Whether the node listens to the network. Off until the first token is made, or the node joins. */
  network: boolean;
  state: NetworkState;
  /** Why this node is cut off from its cluster, with advice; null if there is no problem. */
  problem: string | null;
  /** Whether this node holds an authority key, with which it creates tokens and admits nodes. */
  authority: boolean;
  /** Hosts that other nodes reach this one at. */
  addresses: string[];
  /** The node's port, UDP for QUIC and TCP for TLS; null while the network is off. */
  nodePort: number | null;
  /** The UDP port for gossip; null while the network is off. */
  gossipPort: number | null;
  /** When the node's certificate expires. It is renewed before that. */
  certificateExpiresAt: Date;
}

export type MemberState = "alive" | "suspect" | "failed" | "left";

/** A node of the cluster, as this node sees it. */
export interface Member {
  name: string;
  /** The node's id, 32 hexadecimal digits. */
  id: string;
  /** HOST:PORT of its agent; empty for this node while the network is off. */
  address: string;
  state: MemberState;
  /** For how long it has been in this state. */
  sinceMs: number;
  region: string;
  zone: string;
  /** The version of the node's binary. */
  version: string;
  /** How many instances it offers. */
  instances: number;
  /** Whether the node holds an authority key, which admits nodes. */
  isAuthority: boolean;
  /** Whether the node got its authority key by promotion instead of founding the cluster. Absent means false. */
  isPromoted?: boolean;
  /** The round trip to it, if that is so long that timeouts follow it. */
  slowRttMs?: number;
  /** Whether it is new here, and may still turn out to be far. Absent means false. */
  isUnmeasured?: boolean;
  /** Whether it is this node. */
  isSelf: boolean;
}

/** The health of an instance. Old callers know only these values, so new states need a separate property. */
export type InstanceHealth = "up" | "degraded" | "down";

/** An instance somewhere in the cluster. */
export interface CatalogInstance {
  service: string;
  /** The instance name: SERVICE@NUMBER, or only the service's name if it was not deployed. */
  instance: string;
  species: string;
  release: number | null;
  /** The node's name. */
  node: string;
  nodeId: string;
  region: string;
  zone: string;
  /** The health that the instance's node reports. */
  health: InstanceHealth;
  /** Whether the instance's node does not answer and may be dead. Absent means false. */
  isSilent?: boolean;
  /** The instance's load, from 0 (idle) to 1. */
  load: number;
  /** The addresses, in dialing order: "quic:HOST:PORT", "tls:HOST:PORT", "relay:HOST:PORT". */
  endpoints: string[];
  /**
   * The estimated round-trip time from this node, set by `watch` and `lookup`. A node without an estimate gets the
   * median of the others. Absent if no node has one, and below 5 ms within this node's region.
   */
  rttMs?: number;
  /**
   * Whether TLS is tried before QUIC, because the path is short and lossless. Set by `watch` and `lookup`; absent means
   * false.
   */
  isTlsFaster?: boolean;
  /**
   * How many times this node's NAT router has dropped its mappings to the instance's node. Callers reconnect when it
   * changes. Absent means 0.
   */
  remappings?: number;
  /** See `Member.slowRttMs`; rounded up to whole seconds. The timeouts of handshakes follow it. */
  slowRttMs?: number;
}

/** A live node's network coordinate. Distances between coordinates predict round-trip times. */
export interface NodeCoordinate {
  /** The node's name. */
  node: string;
  nodeId: string;
  isSelf: boolean;
  coordinate: Coordinate;
  /** The filtered round trip from this node; null if none is remembered. */
  measuredMs: number | null;
}

/** The numbers of round-trip samples and network coordinate broadcasts that this node rejected, by reason. */
export interface CoordinateRejections {
  malformed: number;
  signature: number;
  dimension: number;
  extent: number;
  height: number;
  error: number;
  roundTrip: number;
}

/** The coordinates that this node knows, and its counters since the network was turned on. */
export interface Coordinates {
  /** Nodes that have published a coordinate, this one included. Older versions publish none. */
  nodes: NodeCoordinate[];
  /** The usual relative error of this node's estimates; null without samples. */
  error: number | null;
  samples: number;
  /** How often this node has broadcast its coordinate. */
  broadcasts: number;
  /** How often its coordinate became invalid, and began again at the origin. */
  resets: number;
  rejected: CoordinateRejections;
}

/** A process's request to the agent for a certificate. The request stays open for the life of the process. */
export interface CredentialsRequest {
  /** The process's service; "cell" for a command at a shell. */
  service: string;
  /** SERVICE@NUMBER, the service's name, or a command's pid. */
  instance: string;
  /** Raw Ed25519 public key, 32 bytes. The private key stays with the process. */
  publicKey: Uint8Array;
}

/** A process's short-lived certificate, with its trust roots and network settings. */
export interface IssuedCredentials {
  cluster: string;
  nodeId: string;
  /** The certificate chain in PEM: the process's certificate, then its node's, then those of the node's issuers. */
  chain: string;
  /** PEM: the founder's certificate. */
  authority: string;
  /** The signed list of the cluster's trusted root certificates; absent while the founder's is the only one. */
  roots?: Uint8Array;
  expiresAt: Date;
  /** The ids of the nodes that were removed from the cluster, whose certificates are invalid. */
  revoked: string[];
  /** Where the process listens to the network: the interface's address. */
  host: string;
  /** The start of the port range that the process may use. 0 to 0 allows any port. */
  portFirst: number;
  portLast: number;
}

/** Where an instance listens to the network. */
export interface Advertisement {
  service: string;
  instance: string;
  species: string;
  release: number | null;
  /** The QUIC port; 0 if there is none. */
  quicPort: number;
  /** The TLS port; 0 if there is none. */
  tlsPort: number;
  /** Whether the instance has an access list. */
  isRestricted: boolean;
}

/** The limits of a new join token. */
export interface TokenRequest {
  /** How long the token is valid. @default 3_600_000 */
  ttlMs?: number;
  /** How many nodes may join with it. @default 1 */
  uses?: number;
}

/** A new join token and its limits. */
export interface IssuedToken {
  token: string;
  /** Identifies the token without revealing its secret. */
  id: string;
  expiresAt: Date;
  uses: number;
  /** The node addresses that the token contains. */
  addresses: string[];
  /** The name of the authority node that created the token and accepts it; absent for this node. */
  holder?: string;
}

/** A token that was made and can still be used. */
export interface OpenToken {
  id: string;
  expiresAt: Date;
  usesLeft: number;
  /** The name of the authority node that created the token and accepts it; absent for this node. */
  holder?: string;
}

/** Selects lines from a service's logs. */
export interface LogQuery {
  service: string;
  /** The number of one instance. @default all instances */
  instance?: number;
  /** The number of most recent lines to return. */
  last: number;
  /** Omits lines older than this. */
  since?: Date;
  /** Whether to keep streaming new lines. */
  follow: boolean;
}

/** One line of an instance's log. */
export interface RemoteLogLine {
  instance: string;
  time: Date;
  stream: "stdout" | "stderr" | "system" | "native";
  text: string;
}

/** A log line with the id of the HTTP request during which it was written. */
export interface RequestLogLine extends RemoteLogLine {
  request?: string;
}

/** The methods of the service `nucleus` that are about other machines. */
export interface ClusterApi {
  cluster(): Promise<ClusterStatus>; // @remote @process @idempotent
  /** Every node, sorted by name, this one included. */
  members(): Promise<Member[]>; // @remote @process @idempotent
  /** Instances that can be called, sorted by service, node and instance; of one service when it is named. */
  discover(service?: string): Promise<CatalogInstance[]>; // @remote @process @idempotent
  /**
   * Lists the names of all services that have instances, sorted. In a large cluster this is much smaller than
   * `discover`.
   */
  services(): Promise<string[]>; // @process @idempotent
  /** Streams the result of `discover`: at once, and after each change. */
  watch(service?: string): AsyncGenerator<CatalogInstance[], void, void>; // @remote @process
  /** Network coordinates: their distances predict round trips. Empty while the network is off. */
  coordinates(): Promise<Coordinates>; // @remote @idempotent
  /** Measures the round trip to a node's agent, in milliseconds: the fastest of five calls. By name or id. */
  measureRtt(node: string): Promise<number>; // @remote @idempotent

  /**
   * Creates a join token, and turns the network on. A member without a key for admitting nodes asks the nodes that have
   * one, and throws FAILED_PRECONDITION if none agrees. A node without such a key that has left its cluster founds a
   * new one.
   */
  createToken(request: TokenRequest): Promise<IssuedToken>; // @remote
  /** Lists the usable join tokens of this node, and of the other authority nodes that allow it to. */
  tokens(): Promise<OpenToken[]>; // @remote @idempotent
  /** Revokes a join token. Throws NOT_FOUND. */
  revokeToken(id: string): Promise<void>; // @remote @idempotent
  /**
   * Joins the token's cluster, and turns the network on. Without `address` it tries the token's addresses and searches
   * the LAN. Without a token it rejoins the cluster that the node has left.
   */
  join(token?: string, address?: string): Promise<ClusterStatus>; // @local
  /**
   * Starts a gossip exchange with the member whose agent is at this HOST:PORT, and does not wait for it. A node behind
   * NAT needs this to find a member at a new address, because that member cannot contact it first.
   */
  dialMember(address: string): Promise<void>; // @local @idempotent
  /** Leaves the cluster and turns the network off. Local services keep running for local callers. */
  leave(): Promise<void>; // @local @idempotent
  /**
   * Removes a node, by name or id, from the cluster, which closes all its connections. If the node is an authority, it
   * is demoted first.
   */
  removeMember(node: string): Promise<Member>; // @remote @idempotent

  /** Streams credentials to a local process: at once, before they expire, and when the roots or removed nodes change. */
  credentialsWithRoots(request: CredentialsRequest): AsyncGenerator<IssuedCredentials, void, void>; // @process
  /** Lists a local instance in the catalog for as long as this call lasts. Yields once it is listed. */
  advertise(advertisement: Advertisement): AsyncGenerator<boolean, void, void>; // @process
  /**
   * Finds instances of a service on other nodes for a caller. If none is known, it asks the other nodes once, for at
   * most 500 ms, and wakes a sleeping one. Throws UNAVAILABLE if another node has the service but no reachable
   * instance, and while the agent starts or stops. Throws FAILED_PRECONDITION if the service is stopped.
   */
  lookup(service: string): Promise<CatalogInstance[]>; // @process @idempotent
  /** Returns the schema with the fingerprint `species` as JSON, from whichever node has it. Throws NOT_FOUND. */
  speciesSchema(species: string): Promise<string>; // @remote @process @idempotent

  /**
   * Carries a byte stream between a command and another node's agent, so that the command can call that agent's
   * methods.
   */
  tunnel(node: string, bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void>; // @local
  /** Stores a package that was built elsewhere. Throws INVALID_ARGUMENT if the content does not match the hash. */
  storePackage(sha256: string, archive: AsyncIterable<Uint8Array>): Promise<void>; // @remote
  /** The SHA-256 of each file of a stored package, by its name. Throws NOT_FOUND if the node lacks the package. */
  packageFiles(sha256: string): Promise<Record<string, string>>; // @remote @idempotent
  /** Like `packageFiles`, in pages, because the list of a large package does not fit into one message. */
  packageFilePages(sha256: string): AsyncGenerator<Record<string, string>, void, void>; // @remote
  /** The schemas that a stored package has of the services that it imports, as JSON. Throws like `packageFiles`. */
  packageImports(sha256: string): Promise<string>; // @remote @idempotent
  /** Like `storePackage`, for an archive that leaves out the files that are the same in the stored package `base`. */
  storePackageChanges(sha256: string, base: string, archive: AsyncIterable<Uint8Array>): Promise<void>; // @remote
  /** The package of a service that the node stored last, even if its deploy failed. It suits `storePackageChanges`. */
  latestPackage(service: string): Promise<string | null>; // @remote @idempotent
  /** Removes the packages of forgotten releases at once, if the disk is short of room. */
  makeRoom(): Promise<void>; // @remote @idempotent
  logs(query: LogQuery): AsyncGenerator<RemoteLogLine, void, void>; // @remote
  /** Like `logs`, with the id of each line's request. */
  logsWithRequests(query: LogQuery): AsyncGenerator<RequestLogLine, void, void>; // @remote
  /** The lines of one HTTP request in all logs of a service, or of "*". */
  requestLines(service: string, request: string): AsyncGenerator<RequestLogLine, void, void>; // @remote
}
