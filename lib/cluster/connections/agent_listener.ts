import { type CellError, KIB, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { Trust } from "../../net/identity/mod.ts";
import { type Link, refusalLogLine } from "../../net/mod.ts";
import type { CredentialsSource } from "../../net/tls/mod.ts";
import { createServer, type Handler, type RpcServer } from "../../rpc/mod.ts";
import { callerHost, JOIN_SCHEMA, type JoinAnswer, type JoinRequest, PEER_SCHEMA } from "../peer_api/mod.ts";
import { listenAtOnePort, type NodePorts } from "./port_binding.ts";

/** Calls that are in flight when the network is turned off are given up after this. */
const DRAIN_MS_MAX = 1 * SECOND;

/**
 * The limits on calls from unauthenticated machines, just large enough for joining, since hundreds may connect at once.
 * Lower layers limit the bytes read from them (`lib/rpc/server/unauthenticated_peer.ts`,
 * `lib/net/tls/inbound_handshake.ts`).
 */
const UNAUTHENTICATED_LIMITS = { messageBytesMax: 16 * KIB, connectionCallsMax: 4 };

/** The address, credentials and handlers of an `AgentListener`. */
export interface AgentListenerOptions {
  readonly host: string;
  /** The ports to try, in order. The first free port is used; 0 means any port. */
  readonly ports: readonly number[];
  readonly credentials: CredentialsSource;
  readonly trust: Trust;
  /** The handlers for calls from members. See `PeerHandlers.guarded`. */
  readonly handlers: Record<string, Handler>;
  /** Handles a join request from a machine without a certificate. `address` is the caller's host, without a port. */
  join(request: JoinRequest, address: string): Promise<JoinAnswer>;
  /** Called for each member's connection, before its first call. */
  onLink?(link: Link): void;
  /** See `ListenTlsOptions.farthestRttMs`. */
  farthestRttMs?(): number;
  log(line: string): void;
}

/**
 * Listens on the agent's network port. Members connect with certificates, over QUIC or TLS, and may call the
 * agent-to-agent methods. Machines without a certificate connect over TLS and may only ask to join.
 */
export class AgentListener {
  /** The peers of the links that carry this node's reverse tunnels. `dismiss` leaves these links open. */
  readonly #carriers = new WeakSet<Link["peer"]>();

  private constructor(
    private readonly ports: NodePorts,
    private readonly members: RpcServer,
    private readonly joiners: RpcServer,
  ) {}

  /** Listens. Throws what `listenAtOnePort` throws. */
  static async open(options: AgentListenerOptions): Promise<AgentListener> {
    const { host, ports, credentials, trust, log } = options;
    const members = memberServer(options);
    const joiners = joinServer(options);
    const onLink = (link: Link): void => {
      options.onLink?.(link);
      members.accept(link);
    };
    const onRefused = (error: CellError) => log(refusalLogLine(error));
    const common = { host, credentials, trust, onLink, onRefused, farthestRttMs: () => options.farthestRttMs?.() ?? 0 };
    const onAnonymous = (link: Link) => joiners.accept(link);
    return new AgentListener(await listenAtOnePort(ports, { ...common, onAnonymous }, common), members, joiners);
  }

  /** The port number, which is the same for UDP and TCP. */
  get port(): number {
    return this.ports.port;
  }

  /** Serves a member's calls over a link that this listener did not accept, such as a reverse tunnel. */
  accept(link: Link): void {
    this.#carriers.add(link.peer);
    this.members.accept(link);
  }

  /** Ends the connections to a node that are over TLS. */
  closeConnectionsOf(node: string, error: CellError): void {
    this.ports.tls.closeWhere((peer) => peer.node === node, error);
  }

  /** Tells a caller to start no more calls over its connection. A reverse tunnel stays, because many callers share it. */
  dismiss(peer: Link["peer"], why: string): void {
    if (!this.#carriers.has(peer)) this.members.dismissClients(why, peer);
  }

  /** Lets the members' calls finish, also those in the connections that this agent relays, and refuses new ones. */
  drain(timeoutMs: number = DRAIN_MS_MAX): Promise<void> {
    return this.members.drain(timeoutMs);
  }

  /** Stops listening and ends what is open. */
  async close(): Promise<void> {
    await Promise.all([this.ports.quic.close(), this.ports.tls.close()]);
    await Promise.all([this.drain(), this.joiners.drain(DRAIN_MS_MAX)]);
  }
}

function memberServer({ handlers, log }: AgentListenerOptions): RpcServer {
  return createServer({
    schema: PEER_SCHEMA,
    handlers,
    instance: NUCLEUS,
    log: ({ level, message }) => {
      if (level !== "debug") log(`${level}: ${message}`);
    },
  });
}

/**
 * Creates the one server that all joining machines share, so the request decoder is compiled once. The listener times
 * out each connection.
 */
function joinServer({ join }: AgentListenerOptions): RpcServer {
  const handler = { fn: (request: JoinRequest) => join(request, callerHost()) } as Handler;
  return createServer({
    schema: JOIN_SCHEMA,
    handlers: { join: handler },
    instance: NUCLEUS,
    limits: UNAUTHENTICATED_LIMITS,
  });
}
