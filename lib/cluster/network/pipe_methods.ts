import { type OpenTunnel, type RemotePeer, tunnelLink } from "../../net/mod.ts";
import { CellError, ConnectionQuota, holdsWithin, notStartedError } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { pipeToTcp } from "../../net/tls/mod.ts";
import { currentCall, IncomingStream } from "../../rpc/mod.ts";
import { type LocalNode, type PeerAnswers, TUNNEL_WINDOW_BYTES } from "../peer_api/mod.ts";
import { type PeerPool, type RelayTable, relayToSandbox, sandboxSocketOf, Tunnel } from "../connections/mod.ts";
import type { AdvertisementTable } from "../service_discovery/mod.ts";

/** The maximum number of concurrent connections relayed to this node's instances, in total and from one node. */
export const RELAYS_MAX = 256;
export const NODE_RELAYS_MAX = 128;
/** The maximum number of concurrent tunnels for commands on other nodes, in total and from one node. */
export const AGENT_TUNNELS_MAX = 64;
export const NODE_TUNNELS_MAX = 16;
/**
 * The maximum number of concurrent reverse tunnels, in total and from one node. A node's new tunnel can open before its
 * old tunnel closes.
 */
const REVERSE_TUNNELS_MAX = 512;
const NODE_REVERSE_TUNNELS_MAX = 4;

/** The destinations to which `pipeMethods` forwards connections. */
export interface PipeEnds {
  readonly node: Pick<LocalNode, "acceptAgent">;
  readonly advertisements: AdvertisementTable;
  /** Where instances of this node listen, as seen from here. */
  readonly instanceHost: string;
  readonly peers: Pick<PeerPool, "takeReverseTunnel" | "overReverseTunnel">;
  readonly relayTable: RelayTable;
  /** Whether a missing reverse tunnel is worth waiting for. True only for seconds. */
  expectsTunnels(): boolean;
  /** The port of this agent. */
  nodePort(): number;
  /** Returns the peer identity of a node's agent, for a tunneled link. */
  peerOf(node: string): RemotePeer;
  /** The round trip to a node, for a tunneled link. @default near */
  rttOf?(node: string): number | undefined;
}

/**
 * Returns the handlers of the agent's relay and tunnel methods. Each method carries a connection's bytes in the request
 * and response streams of one call.
 */
export function pipeMethods(ends: PipeEnds): PeerAnswers {
  const relays = new ConnectionQuota({ max: RELAYS_MAX, nodeMax: NODE_RELAYS_MAX });
  const tunnels = new ConnectionQuota({ max: AGENT_TUNNELS_MAX, nodeMax: NODE_TUNNELS_MAX });
  const reverseTunnels = new ConnectionQuota({ max: REVERSE_TUNNELS_MAX, nodeMax: NODE_REVERSE_TUNNELS_MAX });
  const bypasses = new ConnectionQuota({ max: REVERSE_TUNNELS_MAX, nodeMax: NODE_REVERSE_TUNNELS_MAX });
  const newestTunnels = new Map<string, Tunnel>();
  return {
    async *relay(caller, instance, bytes) {
      const port = instance === NUCLEUS ? ends.nodePort() : ends.advertisements.of(instance)?.tlsPort;
      const socket = port === 0 ? sandboxSocketOf(instance) : undefined;
      if (!port && socket === undefined) {
        throw notStartedError("NOT_FOUND", `relaying to ${instance.slice(0, 128)}: it does not listen on this node`);
      }
      using _slot = relays.take(caller.node, `relaying to ${instance}`);
      using _entry = ends.relayTable.add({ peer: currentCall()!.peer, instance });
      widenBetweenAgents(instance, bytes);
      yield* port ? pipeToTcp(bytes, { host: ends.instanceHost, port }) : relayToSandbox(bytes, socket!);
    },

    async *pass(caller, node, instance, bytes) {
      const what = `relaying to ${instance} of node ${node.slice(0, 8)}`;
      using _slot = relays.take(caller.node, what);
      const { peer, signal } = currentCall()!;
      const isDecided = (): boolean => !ends.expectsTunnels() || ends.peers.overReverseTunnel(node) !== undefined;
      await holdsWithin(Infinity, isDecided, { signal });
      const agent = ends.peers.overReverseTunnel(node);
      if (agent === undefined) {
        throw notStartedError("UNAVAILABLE", `${what}: that node has no connection to this one`);
      }
      using _entry = ends.relayTable.add({ peer, instance, node });
      widenBetweenAgents(instance, bytes);
      yield* agent.relay(instance, bytes);
    },

    dismissCallers: ({ node }) => (ends.relayTable.dismissCallersOf(node, "drained"), true),

    async *tether({ node }, bytes) {
      using _slot = reverseTunnels.take(node, "keeping a connection to this agent");
      const tunnel = new Tunnel();
      const { open, response } = answering(bytes);
      const { link } = tunnelLink((sent) => tunnel.run(open, sent), ends.peerOf(node), ends.rttOf?.(node));
      newestTunnels.set(node, tunnel);
      try {
        ends.peers.takeReverseTunnel(node, link, () => ends.relayTable.dismissCallersOf(node, "all"));
        yield* await response;
      } finally {
        if (newestTunnels.get(node) === tunnel) newestTunnels.delete(node);
        link.destroy();
      }
    },

    async *bypass({ node }, bytes) {
      const what = "moving a tunnel to another connection";
      const tunnel = newestTunnels.get(node);
      if (tunnel === undefined) throw new CellError("UNAVAILABLE", `${what}: the caller has no tunnel to this agent`);
      using _slot = bypasses.take(node, what);
      const { open, response } = answering(bytes);
      // The caller logs why a bypass has ended.
      void tunnel.bypass(open);
      yield* await response;
    },

    async *agent({ node }, bytes) {
      using _slot = tunnels.take(node, "reaching this agent");
      const { open, response } = answering(bytes);
      const { link } = tunnelLink(open, ends.peerOf(node), ends.rttOf?.(node));
      try {
        ends.node.acceptAgent(link);
        yield* await response;
      } finally {
        link.destroy();
      }
    },
  };
}

/** Gives the running call's stream a larger window if it leads from an agent to an agent. */
function widenBetweenAgents(instance: string, bytes: AsyncIterable<Uint8Array>): void {
  const isBetweenAgents = instance === NUCLEUS && currentCall()!.caller.service === NUCLEUS;
  if (isBetweenAgents && bytes instanceof IncomingStream) bytes.widen(TUNNEL_WINDOW_BYTES);
}

/** Presents a call that has arrived as an `OpenTunnel`. The handler yields the items of `response`. */
function answering(
  request: AsyncIterable<Uint8Array>,
): { open: OpenTunnel; response: Promise<AsyncIterable<Uint8Array>> } {
  const { promise: response, resolve } = Promise.withResolvers<AsyncIterable<Uint8Array>>();
  return {
    response,
    async *open(sent) {
      resolve(sent);
      yield* request;
    },
  };
}
