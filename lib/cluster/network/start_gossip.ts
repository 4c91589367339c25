import { LAN, LOCAL, WAN } from "../gossip/membership/mod.ts";
import { type GossipEvents, GossipNode, type GossipStreams, interfacesAt } from "../gossip/mod.ts";
import { GOSSIP_PORT } from "../../host/home/mod.ts";
import type { AuthorityManager } from "../authorities/mod.ts";
import { portsToTry } from "../connections/mod.ts";
import { onHello, onMember, onRemapped } from "./member_change_handlers.ts";
import type { NetworkContext } from "./network_context.ts";

const PRESETS = { lan: LAN, wan: WAN, local: LOCAL };

/**
 * Starts gossip on the configured port, or else the last port used, the default port, or any port, with its events tied
 * to the other components. Throws UNAVAILABLE if it cannot listen, and INVALID_ARGUMENT if this node's record would be
 * invalid.
 */
export async function startGossip(
  context: NetworkContext,
  authorities: AuthorityManager,
  onRevoked: (node: string) => void,
): Promise<GossipNode> {
  const { settings: { network }, file } = context.options;
  const isPortPinned = context.known.hasNodeBehindRouter;
  const events = eventsOf(context, onRevoked);
  const [first = 0, ...others] = portsToTry(network.gossipPort, file.memory.gossipPort, GOSSIP_PORT, isPortPinned);
  try {
    return await gossipAt(first, context, authorities, events);
  } catch (error) {
    if (others.length === 0) throw error;
    return await gossipAt(0, context, authorities, events);
  }
}

function gossipAt(
  port: number,
  context: NetworkContext,
  authorities: AuthorityManager,
  events: GossipEvents,
): Promise<GossipNode> {
  const { identity, addresses, nodePort, revocations, known, options: { settings, version, file, tokens } } = context;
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
    streams: streamsOver(context, authorities),
    events,
    revocations,
    roots: authorities.signedRoots,
    keys: Buffer.from(file.memory.gossipKeys, "base64"),
    waitsForKeys: authorities.own?.id !== identity.clusterId,
    host: network.host,
    port,
    seeds: network.seeds,
    remembered: file.memory.contacts.length > 0 ? file.memory.contacts : known.contacts(),
    absent: () => known.absent(new Set(context.gossip === undefined ? [] : context.remoteNodes.present())),
    multicast: network.isMulticast && { port: network.multicastPort, interfaces: interfacesAt(network.host) },
    seekKeys: () => tokens.seekKeys().map(({ key }) => key),
    joinAddresses: () => context.hints,
    membership: PRESETS[network.preset],
  });
}

function eventsOf(context: NetworkContext, onRevoked: (node: string) => void): GossipEvents {
  const { node: localNode, file, changes, log } = context.options;
  return {
    onMember: (_change, member) => onMember(context, member),
    onCatalog: (service) => changes.notify(service),
    onRevoked,
    onRemapped: (node) => onRemapped(context, node),
    onHello: (sender) => onHello(context, sender),
    onRoundTrip: (node, rttMs, sample) => {
      context.transports.onPing(node, rttMs);
      context.coordinates?.onRoundTrip(node, rttMs, sample);
    },
    onDistances: () => changes.notify(),
    onUnanswered: (node) => context.transports.onPing(node, undefined),
    onCoordinate: (statement) => context.coordinates?.onCoordinate(statement),
    onRecord: (record) => localNode.onRecord?.(record),
    onKeys: (keys) => file.note({ gossipKeys: Buffer.from(keys).toString("base64") }),
    onRevocations: (bytes) => file.note({ revocations: Buffer.from(bytes).toString("base64") }),
    onContacts: (contacts) => file.note({ contacts }),
    log,
  };
}

function streamsOver({ peers, paths }: NetworkContext, authorities: AuthorityManager): GossipStreams {
  return {
    async exchange(target, request, signal) {
      // Drop the connection to a node that has rebooted or moved, since it would hang until it timed out.
      if (target.node !== undefined) peers.dropMoved(target.node);
      const agent = peers.of(target);
      // Sync the root list first, since records and removals may depend on it.
      await authorities.sync.compare(agent);
      return await agent.exchange(request, signal);
    },
    rttOf: (target) => paths.rttOf(target),
    probe: async (target, signal) => void await peers.of(target).probe(signal),
  };
}
