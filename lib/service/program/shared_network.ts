/** The two ends of an application's shared network in a worker. `lib/image/container/peer_network.ts` has the addresses. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { CellError, holdsWithin, MS, plainName, prefixedName, stageSuffix } from "../../base/mod.ts";
import { ownApp } from "../../host/home/mod.ts";
import { descriptorOf, enlargeAcceptQueue, type ProcessTree } from "../../host/sys/mod.ts";
import { originalDestination } from "../../host/sys/namespaces/mod.ts";
import { type Container, NAME_SERVER } from "../../image/container/mod.ts";
import { currentActiveCall, type Handler, ownRefusal } from "../../rpc/mod.ts";
import { verifiedCaller } from "../access/mod.ts";
import { HTTP_PORT, MAIN_PORT, type ProgramSettings } from "../proxy_protocol/mod.ts";
import { numberedPortHandlers, reset, Tunnel, type TunnelOptions } from "../tcp/mod.ts";
import type { PortTargets } from "./port_targets.ts";
import type { ProgramPort } from "./program_port.ts";
import { serveNames } from "./name_server.ts";
import { openPorts } from "./find_port.ts";

const POLL_MS = 250 * MS;

/** Gives a container a name server for its peers, and carries its connections to any of their ports. */
export async function joinNetwork(container: Container, optionsOf: (peer: string) => TunnelOptions): Promise<void> {
  const tunnels = new Map(container.peers.map((peer) => [container.hostOf(peer), new Tunnel(optionsOf(peer))]));
  const server = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    const { host = "", port = 0 } = originalDestination(descriptorOf(socket)) ?? {};
    const tunnel = tunnels.get(host);
    if (tunnel === undefined) reset(socket);
    else tunnel.carry(socket, port);
  });
  await once(server.listen({ host: NAME_SERVER, port: 0 }).unref(), "listening");
  enlargeAcceptQueue(descriptorOf(server));
  const { port } = server.address() as AddressInfo;
  container.leadToWorker({ peers: port, names: await serveNames(container.nameSources) });
}

/** The ports of a program that is ready. */
export interface OwnPorts {
  readonly container: Container | undefined;
  /** The port of `[cell.http]` or `[cell.tcp]`. */
  readonly main: ProgramPort | undefined;
  readonly targets: PortTargets | undefined;
  readonly tree: ProcessTree;
  /** The handler sets this when a peer reaches an image without a declared port. */
  readonly traffic: { servesPeers: boolean };
  readonly startTimeoutMs: number;
}

/**
 * The handler of the connections from peers. They reach every port of an image. A program shares loopback with its
 * machine, so they reach only its declared ports.
 */
export function peerHandlers(
  service: string,
  { peers = {}, image, isTcp }: ProgramSettings,
  { container, main, targets, tree, traffic, startTimeoutMs }: OwnPorts,
): Record<string, Handler> {
  const members = Object.keys(peers).map((name) => prefixedName(name, ownApp()));
  const assertPeer = (port: number): void => {
    const caller = verifiedCaller(service, currentActiveCall()!.peer) ?? "a caller without a service";
    // A caller of another stage gets this far only if that stage shares this service.
    if (members.includes(plainName(caller, stageSuffix(caller)))) return;
    const why = `${caller} shares no network with ${service}, so it cannot reach port ${port}`;
    throw ownRefusal(new CellError("PERMISSION_DENIED", why));
  };
  // An image without a declared port counts as ready after a second. A caller's `until nc -z` cannot see that it still
  // starts, so its connections wait here until it has opened a port.
  const startEndsAtMs = performance.now() + startTimeoutMs;
  const untilOpen = (signal: AbortSignal | undefined): Promise<boolean> =>
    holdsWithin(
      startEndsAtMs - performance.now(),
      () => signal?.aborted || (traffic.servesPeers ||= openPorts(tree).length > 0),
      { intervalMs: POLL_MS },
    );
  return numberedPortHandlers((port) => {
    // Any service may reach these two kinds of port through `uses`.
    if (main !== undefined && (port === MAIN_PORT || port === container?.port)) return main;
    if (image?.expose?.includes(port) !== true) assertPeer(port);
    // Callers cannot know a port that Cell has chosen.
    if (main !== undefined && port === HTTP_PORT && container?.port === undefined) return main;
    if (container !== undefined) {
      return { host: container.host, port, ...main === undefined && !traffic.servesPeers && { untilOpen } };
    }
    return targets?.fixedAt(port) ?? (isTcp ? main : undefined) ?? `the program has not declared port ${port}`;
  });
}
