import { isFar } from "../../base/mod.ts";
import { type GossipNode, type NodeRecord, targetOf } from "../gossip/mod.ts";
import { dialBypass, isBehindRouter, isReachable, reachBack, ReverseTunnels } from "../connections/mod.ts";
import { canAbandonConnect } from "../../host/sys/mod.ts";
import { CoordinateManager } from "../coordinates/mod.ts";
import { Admission, InvalidTokenLog } from "../joining/mod.ts";
import { AuthorityManager } from "../authorities/mod.ts";
import { pipeMethods } from "./pipe_methods.ts";
import { SchemaCache } from "../service_discovery/mod.ts";
import { callerHost } from "../peer_api/mod.ts";
import type { Handler } from "../../rpc/mod.ts";
import { shutOut } from "./member_change_handlers.ts";
import type { NetworkContext } from "./network_context.ts";

/** The maximum number of gossip contacts given to a new member. */
const CONTACTS_MAX = 8;

/** Creates the `AuthorityManager`, which starts tracking the root list at once. */
export function makeAuthorityManager(context: NetworkContext): AuthorityManager {
  const { rootStore, file, tokens, changes, log } = context.options;
  return new AuthorityManager({
    rootStore,
    tokens,
    revocations: context.revocations,
    remoteNodes: context.remoteNodes,
    known: context.known,
    handlers: context.handlers,
    stored: () => context.stored,
    gossip: () => context.gossip,
    onOusted: (node) => shutOut(context, node, "has its certificate from an authority that was demoted"),
    onChange: () => {
      context.renewed.notify();
      changes.notify();
      void context.renewer?.check();
    },
    onRevocations: () => file.note({ revocations: Buffer.from(context.revocations.encode()).toString("base64") }),
    log,
  });
}

/** Creates the `Admission`, which authorizes joins, certificate renewals and managers. */
export function makeAdmission(context: NetworkContext, authorities: AuthorityManager): Admission {
  const { tokens, settings, log } = context.options;
  const admission = new Admission({
    authority: () => authorities.own,
    hasSeveralRoots: () => !authorities.signedRoots.list.isEmpty,
    tokens,
    invalidTokens: new InvalidTokenLog(log),
    isRevoked: (node) => context.revocations.has(node),
    nameOf: (node) => context.remoteNodes.nameOf(node),
    ownerOfName: (name) => context.remoteNodes.ownerOfName(name),
    gossipKeys: () => context.startedGossip().keys(),
    contacts: () => context.startedGossip().contacts(CONTACTS_MAX),
    beforeJoin: () => context.options.beforeJoin(),
    onAdmitted: (name, id) => context.known.admit(name, id),
    managers: settings.network.managers,
    log,
  });
  context.handlers.answer({ renew: ({ node }, request) => admission.renew(request, node) });
  return admission;
}

/** Creates the cache that looks up services' API schemas by fingerprint (species). */
export function makeSchemas(context: NetworkContext): SchemaCache {
  const schemas = new SchemaCache({
    deployed: (species) => context.options.node.schemaOf(species),
    servedHere: (species) => context.advertisements.all().find((one) => one.species === species)?.service,
    sourcesOf: (species) => context.remoteNodes.sourcesOf(species),
    ask: (node, species) => context.remoteNodes.agentOf(node).speciesSchema(species),
  });
  context.handlers.answer({ speciesSchema: async (_caller, species) => await schemas.own(species) ?? "" });
  return schemas;
}

/** The handlers for the agent's port. It opens before the gossip starts, so the gossip's methods are registered here. */
export function makePortHandlers(context: NetworkContext, admission: Admission): Record<string, Handler> {
  const { handlers, advertisements, instanceHost, peers, options: { node } } = context;
  const reaches = (record: NodeRecord) =>
    isReachable(targetOf(record), { ...context.dialer, rttMs: () => context.rttOf(record.nodeId) });
  const peerOf = (id: string) => context.peerOf(id);
  handlers.answer({
    probe: () => true,
    exchange: (caller, request) => context.startedGossip().answerExchange(request, caller.node),
    coordinates: () => context.coordinates?.statements() ?? [],
    isBehindRouter: (caller) => isBehindRouter(context.startedGossip().member(caller.node), callerHost(), reaches),
    reachBack: ({ node }, addresses, port) =>
      reachBack(context.startedGossip().member(node)?.record, addresses, port, reaches),
  });
  handlers.answer(pipeMethods({
    relayTable: context.relayTable,
    expectsTunnels: () => context.expectsTunnels,
    node,
    advertisements,
    instanceHost,
    peers,
    peerOf,
    rttOf: (id) => context.rttOf(id),
    nodePort: () => context.nodePort,
  }));
  return handlers.guarded({
    isManager: (id) => admission.isManager(id),
    refusalOf: (id) => context.gossip && context.remoteNodes.refusalOf(id),
    nameOf: (id) => context.remoteNodes.nameOf(id),
  });
}

/** Creates the `CoordinateManager`, which starts pinging at once. */
export function makeCoordinates(context: NetworkContext, gossip: GossipNode): CoordinateManager {
  const { coordinateFile, changes, log } = context.options;
  return new CoordinateManager({
    gossip,
    path: coordinateFile,
    sign: (bytes) => context.identity.sign(bytes),
    fetch: async (node) => await context.remoteNodes.agentOf(node).coordinates(),
    onEstimate: (node) => changes.notifyEach(gossip.catalog.servicesOf(node)),
    log,
  });
}

/** Creates the `ReverseTunnels` that keep this node reachable behind NAT. Their timers start at once. */
export function makeReverseTunnels(context: NetworkContext): ReverseTunnels {
  return new ReverseTunnels({
    self: context.identity.nodeId,
    members: () => context.startedGossip().members(),
    agentOf: (node) => context.remoteNodes.agentOf(node),
    peerOf: (node) => context.peerOf(node),
    dialBypass(node) {
      const relay = context.gossip?.member(node)?.record;
      if (relay === undefined || !canAbandonConnect() || context.transports.losesPackets(node)) return undefined;
      // The tunnel to a far relay runs over TLS already.
      return isFar(context.rttOf(node)) ? undefined : dialBypass(relay, context.dialer);
    },
    accept(link) {
      context.followPath(link);
      context.listener.accept(link);
    },
    ping: (node) => context.startedGossip().ping(node),
    greet: (node) => context.startedGossip().greet(node),
    onBehindRouter: (isBehindRouter) => context.startedGossip().describe({ isBehindRouter }),
    log: context.options.log,
  });
}
