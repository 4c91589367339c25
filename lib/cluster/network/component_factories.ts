import type { GossipNode } from "../gossip/mod.ts";
import { isBehindRouter, Tethers } from "../connections/mod.ts";
import { CoordinateKeeper } from "../coordinates/mod.ts";
import { Gatekeeper, WrongTokens } from "../joining/mod.ts";
import { AuthorityManager } from "../authorities/mod.ts";
import { PeerService } from "./peer_service.ts";
import { SpeciesSchemas } from "../service_discovery/mod.ts";
import { startGossip } from "./start_gossip.ts";
import { agentPeer } from "../peer_api/mod.ts";
import { onMember, shutOut } from "./member_events.ts";
import type { NetworkContext } from "./network_context.ts";

/** Nodes that a new member is told to gossip with. */
const CONTACTS_MAX = 8;

/** The manager of the list of roots. It follows the list from now on. */
export function makeAuthorityManager(context: NetworkContext): AuthorityManager {
  const { rootStore, file, tokens, changes, log } = context.options;
  return new AuthorityManager({
    rootStore,
    tokens,
    revocations: context.revocations,
    neighbours: context.neighbours,
    known: context.known,
    stored: () => context.stored,
    gossip: () => context.gossip,
    onOusted: (node) => shutOut(context, node, "has its certificate from a holder that was demoted"),
    onChange: () => {
      context.renewed.notify();
      changes.ring();
      void context.renewal?.check();
    },
    onRevocations: () => file.note({ revocations: Buffer.from(context.revocations.encode()).toString("base64") }),
    log,
  });
}

/** What decides on joins, renewals and managers. */
export function makeGatekeeper(context: NetworkContext, authorities: AuthorityManager): Gatekeeper {
  const { tokens, settings, log } = context.options;
  return new Gatekeeper({
    authority: () => authorities.own,
    hasSeveralRoots: () => !authorities.signedRoots.list.isEmpty,
    tokens,
    wrongTokens: new WrongTokens(log),
    isRevoked: (node) => context.revocations.has(node),
    nameOf: (node) => context.neighbours.nameOf(node),
    ownerOfName: (name) => context.neighbours.ownerOfName(name),
    gossipKeys: () => context.begun().keys(),
    contacts: () => context.begun().contacts(CONTACTS_MAX),
    managers: settings.network.managers,
    log,
  });
}

/** The cache of the schemas of species. */
export function makeSchemas(context: NetworkContext): SpeciesSchemas {
  return new SpeciesSchemas({
    deployed: (species) => context.options.node.schemaOf(species),
    servedHere: (species) => context.presences.all().find((one) => one.species === species)?.service,
    sourcesOf: (species) => context.neighbours.sourcesOf(species),
    ask: (node, species) => context.neighbours.agentOf(node).speciesSchema(species),
  });
}

/** What answers the agents of other nodes. */
export function makePeerService(
  context: NetworkContext,
  authorities: AuthorityManager,
  gatekeeper: Gatekeeper,
  schemas: SpeciesSchemas,
): PeerService {
  return new PeerService({
    node: context.options.node,
    presences: context.presences,
    cluster: context.identity.clusterId,
    instanceHost: context.instanceHost,
    peers: context.peers,
    authorities,
    nodePort: () => context.nodePort,
    isBehindRouter: (caller, host) => isBehindRouter(context.begun().member(caller), host),
    exchange: (request, caller) => context.begun().answerExchange(request, caller),
    speciesSchema: (species) => schemas.own(species),
    coordinates: () => context.coordinates?.statements() ?? [],
    renew: (request, caller) => gatekeeper.renew(request, caller),
    isManager: (caller) => gatekeeper.isManager(caller),
    nameOf: (caller) => context.neighbours.nameOf(caller),
  });
}

/** Starts the gossip, with its events tied to the other components. Throws as `startGossip`. */
export function joinGossip(
  context: NetworkContext,
  authorities: AuthorityManager,
  onRevoked: (node: string) => void,
): Promise<GossipNode> {
  const { settings, version, file, tokens, changes, log } = context.options;
  return startGossip({
    identity: context.identity,
    authorities,
    addresses: context.addresses,
    nodePort: context.nodePort,
    settings,
    version,
    revocations: context.revocations,
    file,
    tokens,
    peers: context.peers,
    changes,
    onMember: (member) => onMember(context, member),
    onRevoked: (node) => onRevoked(node),
    onRecord: (record) => context.options.node.fleet?.onRecord(record),
    coordinates: {
      onRoundTrip: (node, rttMs, sample) => {
        context.transports.onPing(node, rttMs);
        context.coordinates?.onRoundTrip(node, rttMs, sample);
      },
      onUnanswered: (node) => context.transports.onPing(node, undefined),
      onCoordinate: (statement) => context.coordinates?.onCoordinate(statement),
    },
    contacts: file.memory.contacts.length > 0 ? file.memory.contacts : context.known.contacts(),
    hints: () => context.hints,
    log,
  });
}

/** What keeps this node's coordinate. It begins to ping at once. */
export function makeCoordinates(context: NetworkContext, gossip: GossipNode): CoordinateKeeper {
  const { coordinateFile, changes, log } = context.options;
  return new CoordinateKeeper({
    gossip,
    path: coordinateFile,
    sign: (bytes) => context.identity.sign(bytes),
    fetch: async (node) => await context.neighbours.agentOf(node).coordinates(),
    onEstimate: (node) => changes.notifyEach(gossip.catalog.servicesOf(node)),
    log,
  });
}

/** What keeps this node reachable behind a router. Its timers start at once. */
export function makeTethers(context: NetworkContext): Tethers {
  const { nodeId, clusterId } = context.identity;
  return new Tethers({
    self: nodeId,
    members: () => context.begun().members(),
    agentOf: (node) => context.neighbours.agentOf(node),
    peerOf: (node) => agentPeer(clusterId, node, context.neighbours.nameOf(node)),
    accept: (link) => context.doorstep.accept(link),
    drop: (node, why) => context.peers.drop(node, why),
    onBehindRouter: (isBehindRouter) => context.begun().describe({ isBehindRouter }),
    log: context.options.log,
  });
}
