import { optionError, PORT_MAX } from "../../base/mod.ts";
import type { NodeId, NodeIdentity, RevocationSet, SignedRootList } from "../../net/identity/mod.ts";
import type { AbsentMember } from "./bootstrap/absent_member_dialer.ts";
import type { CatalogOptions } from "./catalog/mod.ts";
import { type Change, LAN, type MembershipOptions, type MemberState } from "./membership/mod.ts";
import { DEFAULT_MULTICAST, type MulticastOptions } from "./lan_discovery/mod.ts";
import type { NodeFacts, NodeRecord } from "./node_record/node_record.ts";
import { DEFAULT_KEY_RING_OPTIONS, type KeyRingOptions } from "./encryption/mod.ts";
import type { StreamTarget } from "./push_pull/stream_target.ts";

/** A cluster member, as `GossipNode` reports it. */
export interface ClusterMember {
  readonly id: NodeId;
  readonly state: MemberState;
  readonly isSelf: boolean;
  /** Whether its datagrams arrive here from an address in its record. */
  readonly isHeardDirectly: boolean;
  /** The HOST:PORT that its router has given to its datagrams, if they arrive here from there. */
  readonly mappedAddress?: string | undefined;
  readonly record: NodeRecord;
  /** How long it has been in this state. */
  readonly forMs: number;
  /** The round trip to it, if the path is slow (see `isSlowPath`). */
  readonly slowRttMs?: number | undefined;
  /** See `MemberDistances.isAwaited`. */
  readonly isUnmeasured?: boolean | undefined;
}

/** The stream operations that the user of `GossipNode` must provide. Both ends are authenticated as cluster nodes. */
export interface GossipStreams {
  /**
   * Sends a request to another node's `answerExchange` and returns its answer. Rejects if the node is unreachable, is
   * not `target.node`, or has been revoked. At most EXCHANGE_BYTES_MAX each way.
   */
  exchange(target: StreamTarget, request: Uint8Array, signal: AbortSignal): Promise<Uint8Array>;
  /** Resolves when the node at `target` answers. */
  probe(target: StreamTarget, signal: AbortSignal): Promise<void>;
  /** The round trip that the timeout of an exchange follows. @default near */
  rttOf?(target: StreamTarget): number | undefined;
}

/** The event callbacks of a `GossipNode`. They must not throw. */
export interface GossipEvents {
  /** A member has joined, changed, failed, come back, left or been removed. */
  onMember?(change: Change, member: ClusterMember): void;
  /** The visible entries of this service have changed. */
  onCatalog?(service: string): void;
  /**
   * Called when a node is revoked. The handler must close the connections to it, or all connections if it is this node.
   */
  onRevoked?(node: NodeId): void;
  /** Called when a member answers a direct ping. `sample` is the member's `answerPingsWith` value, if it has one yet. */
  onRoundTrip?(node: NodeId, rttMs: number, sample: Uint8Array | undefined): void;
  /** A member has become far, or near again (see `isFar`). */
  onDistances?(): void;
  /** A member has not answered a probe in time, so it is tried in other ways. */
  onUnanswered?(node: NodeId): void;
  /**
   * Called when a member receives this node's datagrams from a new address. That means that this node's NAT router has
   * restarted or changed its address, and has dropped its connections.
   */
  onRemapped?(node: NodeId): void;
  /** Called when a hello leads to an exchange, such as the hello of an agent that has just started. */
  onHello?(sender: StreamTarget): void;
  /** Called with an unverified broadcast from `tellCoordinate`. The handler decides whether to forward it. */
  onCoordinate?(statement: Uint8Array): void;
  /** Called with an unverified broadcast from `tellRecord`. The handler decides whether to forward it. */
  onRecord?(record: Uint8Array): void;
  /** Called with the cluster keys to save, readable only by this user. Pass them as `keys` at the next start. */
  onKeys?(keys: Uint8Array): void;
  /** Called with the revocations to save. Pass them to `RevocationSet.merge` at the next start. */
  onRevocations?(revocations: Uint8Array): void;
  /** Called with the contacts to save. Pass them as `remembered` at the next start. */
  onContacts?(contacts: readonly string[]): void;
  /** Writes a line to the log. */
  log(line: string): void;
}

/** The clocks that gossip reads. */
export interface Clocks {
  /** Returns the wall-clock time in milliseconds since 1970. */
  wallMs(): number;
  /** Returns a monotonic time in milliseconds. */
  steadyMs(): number;
}

/** The settings and dependencies of a `GossipNode`. */
export interface GossipOptions {
  readonly identity: NodeIdentity;
  /** The content of this node's record, except the gossip port, which is known only once it listens. */
  readonly facts: Omit<NodeFacts, "gossipPort">;
  readonly streams: GossipStreams;
  readonly events: GossipEvents;
  /** The revoked nodes. Shared with the code that checks certificates, but only the `GossipNode` adds to it. */
  readonly revocations: RevocationSet;
  /**
   * The cluster's root keys, shared with the code that checks certificates. @default the roots of this node's own
   * certificate
   */
  readonly roots?: SignedRootList;
  /**
   * The cluster keys, from `onKeys` or a join answer. Without them, the node creates the cluster's first key.
   * @default none
   */
  readonly keys?: Uint8Array;
  /** Whether a node without `keys` waits for another node's keys instead of creating a key. @default false */
  readonly waitsForKeys?: boolean;
  /** The IP address to listen at. @default "::", which is all, of IPv4 too */
  readonly host?: string;
  /** The UDP port; 0 lets the kernel choose. */
  readonly port: number;
  /** The configured gossip addresses to dial, as HOST:PORT or HOST:PORT/NODEPORT. @default [] */
  readonly seeds?: readonly string[];
  /** The contacts from the last `onContacts`, or from a join answer. @default [] */
  readonly remembered?: readonly string[];
  /** Returns the absent members to dial, including members known from this node's earlier runs. @default none */
  readonly absent?: () => readonly AbsentMember[];
  /** Whether and where nodes are looked for on the local network; false for nowhere. @default 239.255.42.1:9042 */
  readonly multicast?: Partial<MulticastOptions> | false;
  /** Returns the LAN discovery key (see `seekKeyOf`) of each of this node's valid join tokens. @default none */
  readonly seekKeys?: () => readonly Uint8Array[];
  /** Returns the HOST:PORT join addresses to send to a machine that searches the LAN for the cluster. @default none */
  readonly joinAddresses?: () => readonly string[];
  /** The tuning of the membership protocol. @default LAN */
  readonly membership?: Partial<MembershipOptions>;
  readonly catalog?: Partial<CatalogOptions>;
  readonly keyRing?: Partial<KeyRingOptions>;
  /** @default the system's clocks */
  readonly clocks?: Clocks;
  /** @default Math.random */
  readonly random?: () => number;
}

/** `GossipOptions` with all defaults filled in. */
export type ValidGossipOptions = GossipOptions & typeof GOSSIP_DEFAULTS;

/** The defaults of `GossipOptions`. */
export const GOSSIP_DEFAULTS = {
  keys: new Uint8Array(0),
  waitsForKeys: false,
  host: "::",
  seeds: [],
  remembered: [],
  absent: () => [],
  multicast: DEFAULT_MULTICAST,
  seekKeys: () => [],
  joinAddresses: () => [],
  membership: LAN,
  catalog: {},
  keyRing: DEFAULT_KEY_RING_OPTIONS,
  clocks: systemClocks(),
  random: Math.random,
} satisfies Partial<GossipOptions>;

/**
 * Returns the options with defaults filled in. Throws INVALID_ARGUMENT, naming the valid range, for an invalid port.
 */
export function validateGossip(options: GossipOptions): ValidGossipOptions {
  const { port } = options;
  if (!(Number.isInteger(port) && port >= 0 && port <= PORT_MAX)) {
    throw optionError("gossip option port", `0 to ${PORT_MAX}`, port);
  }
  return { ...GOSSIP_DEFAULTS, ...options } as ValidGossipOptions;
}

function systemClocks(): Clocks {
  // Start the monotonic clock at the current wall-clock time, so that its values can be displayed.
  const startMs = Date.now() - performance.now();
  return { wallMs: Date.now, steadyMs: () => startMs + performance.now() };
}
