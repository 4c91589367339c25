import type { CatalogInstance } from "../agent_api/mod.ts";
import { CellError, RTT_MS_MAX } from "../../base/mod.ts";
import { NUCLEUS, ownFolder, ownNetwork, relaySocket } from "../../host/home/mod.ts";
import { shortId } from "../../net/identity/mod.ts";
import { type Link, type RemotePeer, staggeredDial } from "../../net/mod.ts";
import { closeQuicLinks, dialQuic, listenQuic } from "../../net/quic/mod.ts";
import { dialTls, type DialTlsOptions, LinkRegistry, listenTls, type ListenTlsOptions } from "../../net/tls/mod.ts";
import type { CurrentCertificate, ProcessCredentials } from "./process_credentials.ts";
import { relayedPipe } from "./relayed_pipe.ts";
import { RememberedRoutes, type Route } from "./dial_routes.ts";

/** This file is loaded only when the network is on, because its imports cost 20 ms and several megabytes. */

/** The TLS connections that this process has made, so that those to a node that was removed can be ended. */
const dialed = new LinkRegistry();

/** Remembers which transport last reached each agent that relays connections, so that it is tried first next time. */
const remembered = new RememberedRoutes();

/** The identity that the peer of a connection must have. */
type Expected = Pick<RemotePeer, "node" | "service"> & { readonly instance?: string };

/** A route with the round trip that the timeouts of its handshakes follow. */
type TimedRoute = Route & Pick<DialTlsOptions, "rttMs">;

/** Connects to an instance by one of its routes; see `Dial` for `onAnswer`. Throws like `dialQuic` and `dialTls`. */
export async function dialRoute(
  route: Route,
  known: CatalogInstance,
  credentials: ProcessCredentials,
  signal: AbortSignal,
  onAnswer?: () => void,
): Promise<Link> {
  const { nodeId: node, service, instance } = known;
  const expect = { node, service, instance };
  const path = { ...route, rttMs: () => known.slowRttMs };
  return route.transport === "relay"
    ? await dialRelayed(path, expect, credentials, signal)
    : await dialDirectly(path, expect, await credentials.ready(), credentials, signal, onAnswer);
}

function dialDirectly(
  { transport, host, port, rttMs }: TimedRoute,
  expect: Expected,
  { trust, certification }: CurrentCertificate,
  own: ProcessCredentials,
  signal: AbortSignal,
  onAnswer?: () => void,
): Promise<Link> {
  const options = { host, port, credentials: () => own.certificate!.credentials, trust, expect, rttMs, signal };
  return transport === "quic"
    ? dialQuic({ ...options, ownHost: certification.host })
    : dialTls({ ...options, registry: dialed, onConnected: onAnswer });
}

/** TLS from end to end, inside a call to the agent of the target's node, or of the node that the route leads through. */
async function dialRelayed(
  route: TimedRoute,
  expect: Expected & { readonly instance: string },
  own: ProcessCredentials,
  signal: AbortSignal,
): Promise<Link> {
  const { host, port, through, rttMs } = route;
  const { trust } = await own.ready();
  const relayLink = await dialAgentAt(route, expect.node, own, signal);
  const onward = through === undefined ? undefined : expect.node;
  const relay = shortId(through ?? expect.node);
  const { pipe, ref, unref, stopping } = relayedPipe(relayLink, relay, expect.instance, onward);
  const credentials = () => own.certificate!.credentials;
  const link = await dialTls({ host, port, pipe, credentials, trust, expect, rttMs, signal, registry: dialed });
  return Object.assign(link, { pathRttMs: rttMs?.(), ref, unref, stopping, transport: "relay" as const });
}

/** Connects to the agent that a relay route to `node` names. */
export async function dialAgentAt(
  { host, port, through, rttMs }: TimedRoute,
  node: string,
  own: ProcessCredentials,
  signal: AbortSignal,
): Promise<Link> {
  const certificate = await own.ready();
  const toAgent = { node: through ?? node, service: NUCLEUS };
  // On this machine, TCP reports at once that the agent has died or does not listen yet. QUIC would wait for seconds.
  if (through === certificate.credentials.identity.node) {
    return await dialDirectly({ transport: "tls", host, port }, toAgent, certificate, own, signal);
  }
  const ways = (["quic", "tls"] as const).map((transport): Route => ({ transport, host, port }));
  return await staggeredDial(
    remembered.inOrder(toAgent.node, ways),
    async (way, given) => {
      const link = await dialDirectly({ ...way, rttMs }, toAgent, certificate, own, given);
      remembered.note(toAgent.node, way);
      return link;
    },
    { target: `the agent of node ${shortId(toAgent.node)}`, signal },
  );
}

/** The QUIC and TLS listeners of an instance. */
export interface NetworkListener {
  readonly quicPort: number;
  readonly tlsPort: number;
  /** Ends connections that were accepted from these nodes. */
  closeOf(nodes: ReadonlySet<string>): void;
  /** Stops accepting. Existing connections stay open. */
  close(): Promise<void>;
}

/** The callbacks of `listenToNetwork`. */
export interface NetworkListenerOptions {
  onLink(link: Link): void;
  /** Called for each refused connection, and when the instance cannot listen. */
  onRefused(error: CellError): void;
  /** Decides whether another cluster may connect, over TLS. @default none may */
  readonly admitsCluster?: ((clusterKey: string) => boolean) | undefined;
}

/** Listens on QUIC and TLS. Throws only if both fail. */
export async function listenToNetwork(
  own: ProcessCredentials,
  options: NetworkListenerOptions,
): Promise<NetworkListener> {
  const { trust, certification } = await own.ready();
  const { host, portFirst, portLast } = certification;
  const port = portFirst === 0 ? 0 : { from: portFirst, to: portLast };
  const shared = { host, port, credentials: () => own.certificate!.credentials, trust, ...options };
  // An instance does not know how far the caller behind a relay is. Over QUIC, strangers would get that time too.
  const overTls = { ...shared, farthestRttMs: () => RTT_MS_MAX };
  if (ownNetwork() !== "all") return await listenToRelay({ ...overTls, path: relaySocket(ownFolder()!) });
  const [quic, tls] = await Promise.allSettled([listenQuic(shared), listenTls(overTls)]);
  if (quic.status === "rejected" && tls.status === "rejected") throw tls.reason;
  const quicListener = quic.status === "fulfilled" ? quic.value : undefined;
  const tlsListener = tls.status === "fulfilled" ? tls.value : undefined;
  for (const { reason } of [quic, tls].filter((one) => one.status === "rejected")) options.onRefused(reason);
  return {
    quicPort: quicListener?.port ?? 0,
    tlsPort: tlsListener?.port ?? 0,
    closeOf: (nodes) => void tlsListener?.closeWhere(({ node }) => nodes.has(node), removed(nodes)),
    async close() {
      await Promise.all([quicListener?.close(), tlsListener?.close()]);
    },
  };
}

/**
 * Listens only for relayed connections. A sandbox without a network has no ports, so other nodes connect through its
 * agent.
 */
async function listenToRelay(options: ListenTlsOptions): Promise<NetworkListener> {
  const listener = await listenTls(options);
  return {
    quicPort: 0,
    tlsPort: 0,
    closeOf: (nodes) => void listener.closeWhere(({ node }) => nodes.has(node), removed(nodes)),
    close: () => listener.close(),
  };
}

/** Ends the connections that this process has made to nodes that were removed, and those by QUIC that it accepted. */
export function closeLinksOf(nodes: ReadonlySet<string>): void {
  const isMeant = ({ node }: RemotePeer): boolean => nodes.has(node);
  dialed.closeWhere(isMeant, removed(nodes));
  closeQuicLinks(isMeant, removed(nodes));
}

function removed(nodes: ReadonlySet<string>): CellError {
  const which = [...nodes].map(shortId).join(", ");
  return new CellError("UNAUTHENTICATED", `node ${which} was removed from the cluster: connections to it are refused`);
}
