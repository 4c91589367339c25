import { toCellError } from "../../base/mod.ts";
import { LAN, LOCAL, WAN } from "../gossip/membership/mod.ts";
import {
  type AbsentMember,
  type ClusterMember,
  type GossipEvents,
  GossipNode,
  type GossipStreams,
  interfacesAt,
  type StreamTarget,
} from "../gossip/mod.ts";
import { GOSSIP_PORT, type NodeSettings } from "../../host/home/mod.ts";
import type { NodeIdentity, RevocationSet } from "../../net/identity/mod.ts";
import type { ChangeNotifier } from "../service_discovery/mod.ts";
import type { ClusterFile } from "../persistence/mod.ts";
import type { AuthorityManager } from "../authorities/mod.ts";
import { type PeerPool, portsToTry } from "../connections/mod.ts";
import type { Tokens } from "../joining/mod.ts";

const PRESETS = { lan: LAN, wan: WAN, local: LOCAL };

/** The settings and dependencies of `startGossip`. */
export interface AgentGossipOptions {
  readonly identity: NodeIdentity;
  readonly authorities: Pick<AuthorityManager, "signedRoots" | "own" | "sync">;
  readonly addresses: readonly string[];
  /** The agent's port, for both UDP and TCP. */
  readonly nodePort: number;
  /** Whether the node has to listen at the gossip port of its last run. */
  readonly isPortPinned: boolean;
  readonly settings: NodeSettings;
  readonly version: string;
  readonly revocations: RevocationSet;
  readonly file: ClusterFile;
  readonly tokens: Tokens;
  readonly peers: Pick<PeerPool, "of" | "dropMoved">;
  readonly changes: ChangeNotifier;
  /** Called when another node joins, leaves or changes. */
  onMember(member: ClusterMember): void;
  /** See `GossipEvents.onHello`. */
  onHello(sender: StreamTarget): void;
  onRevoked(node: string): void;
  /** See `GossipEvents.onRemapped`. */
  onRemapped(node: string): void;
  onRecord(record: Uint8Array): void;
  readonly coordinates: Required<Pick<GossipEvents, "onRoundTrip" | "onUnanswered" | "onCoordinate">>;
  /** Where other nodes may be found. */
  readonly contacts: readonly string[];
  /** Returns the absent members to dial. */
  absent(): readonly AbsentMember[];
  /** Returns the HOST:PORT addresses that accept join requests. */
  hints(): string[];
  log(line: string): void;
}

/**
 * Starts gossip on the configured port, or else the last port used, the default port, or any port. Throws UNAVAILABLE
 * if it cannot listen, and INVALID_ARGUMENT if this node's record would be invalid.
 */
export async function startGossip(options: AgentGossipOptions): Promise<GossipNode> {
  const { settings: { network }, file, isPortPinned } = options;
  const [first = 0, ...others] = portsToTry(network.gossipPort, file.memory.gossipPort, GOSSIP_PORT, isPortPinned);
  try {
    return await gossipAt(first, options);
  } catch (error) {
    if (others.length === 0) throw error;
    return await gossipAt(0, options);
  }
}

function gossipAt(port: number, options: AgentGossipOptions): Promise<GossipNode> {
  const { identity, authorities, addresses, nodePort, settings, version, revocations, file, tokens, log } = options;
  const { network, region, zone } = settings;
  return GossipNode.start({
    identity,
    facts: {
      addresses,
      nodePort,
      tlsPort: nodePort,
      region,
      zone,
      version,
      startedAtMs: Date.now(),
      isAuthority: authorities.own !== undefined,
      knowsRoots: true,
    },
    streams: streamsOver(options),
    events: {
      onMember: (_change, member) => options.onMember(member),
      onCatalog: (service) => options.changes.notify(service),
      onRevoked: (node) => options.onRevoked(node),
      onRemapped: (node) => options.onRemapped(node),
      onHello: (target) => options.onHello(target),
      onRoundTrip: (node, rttMs, sample) => options.coordinates.onRoundTrip(node, rttMs, sample),
      onUnanswered: (node) => options.coordinates.onUnanswered(node),
      onCoordinate: (statement) => options.coordinates.onCoordinate(statement),
      onRecord: (record) => options.onRecord(record),
      onKeys: (keys) => file.note({ gossipKeys: Buffer.from(keys).toString("base64") }),
      onRevocations: (bytes) => file.note({ revocations: Buffer.from(bytes).toString("base64") }),
      onContacts: (contacts) => file.note({ contacts }),
      log,
    },
    revocations,
    roots: authorities.signedRoots,
    keys: Buffer.from(file.memory.gossipKeys, "base64"),
    waitsForKeys: authorities.own?.id !== identity.clusterId,
    host: network.host,
    port,
    seeds: network.seeds,
    remembered: options.contacts,
    absent: () => options.absent(),
    multicast: network.isMulticast && { port: network.multicastPort, interfaces: interfacesAt(network.host) },
    seekKeys: () => tokens.seekKeys().map(({ key }) => key),
    joinAddresses: () => options.hints(),
    membership: PRESETS[network.preset],
  });
}

function streamsOver({ peers, authorities }: AgentGossipOptions): GossipStreams {
  return {
    async exchange(target, request, signal) {
      // Drop the connection to a node that has rebooted or moved, since it would hang until it timed out.
      if (target.node !== undefined) peers.dropMoved(target.node);
      const agent = peers.of(target);
      // Sync the root list first, since records and removals may depend on it. An agent of version 5e40779 lacks this
      // method.
      await authorities.sync.compare(agent).catch((error: unknown) => {
        if (toCellError(error).code !== "NOT_FOUND") throw error;
      });
      return await agent.exchange(request, signal);
    },
    probe: async (target, signal) => void await peers.of(target).probe(signal),
  };
}
