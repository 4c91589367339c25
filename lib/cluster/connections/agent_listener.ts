import { type CellError, KIB, SECOND } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import type { Trust } from "../../net/identity/mod.ts";
import type { Link } from "../../net/mod.ts";
import type { CredentialsSource } from "../../net/tls/mod.ts";
import { createServer, type Handler, type RpcServer } from "../../rpc/mod.ts";
import { callerHost, JOIN_SCHEMA, type JoinAnswer, type JoinRequest, PEER_SCHEMA } from "../peer_api/mod.ts";
import { listenAtOnePort, type NodePorts } from "./port_binding.ts";

/** Calls that are in flight when the network is turned off are given up after this. */
const DRAIN_MS_MAX = 1 * SECOND;

/**
 * What is said to a machine that asks to join: no more than joining takes. There may be hundreds at once. What is read from it
 * has limits of its own, below (`lib/rpc/server/unauthenticated_peer.ts`, `lib/net/tls/inbound_handshake.ts`).
 */
const UNAUTHENTICATED_LIMITS = { messageBytesMax: 16 * KIB, connectionCallsMax: 4 };

/** Who is answered at an agent's port, and with what. */
export interface AgentListenerOptions {
  readonly host: string;
  /** The first that is free is taken; 0 is any. */
  readonly ports: readonly number[];
  readonly credentials: CredentialsSource;
  readonly trust: Trust;
  /** Answers members: see `PeerHandlers.guarded`. */
  readonly handlers: Record<string, Handler>;
  /** Answers a machine without a certificate, which calls from `address`: without port. */
  join(request: JoinRequest, address: string): Promise<JoinAnswer>;
  log(line: string): void;
}

/**
 * An agent's port. Members come with certificates, over QUIC or TLS, and are answered what agents ask; machines that want
 * to be members come over TLS without one and can ask to join, and nothing else.
 */
export class AgentListener {
  /** The other ends of this node's reverse tunnels. */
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
    const onLink = (link: Link) => members.accept(link);
    const onRefused = (error: CellError) => log(`warn: ${error.message}`);
    const common = { host, credentials, trust, onLink, onRefused };
    const onAnonymous = (link: Link) => joiners.accept(link);
    return new AgentListener(await listenAtOnePort(ports, { ...common, onAnonymous }, common), members, joiners);
  }

  /** UDP and TCP. */
  get port(): number {
    return this.ports.port;
  }

  /** Answers a member over a link that did not come through the port. */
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
  drain(): Promise<void> {
    return this.members.drain(DRAIN_MS_MAX);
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

/** One server for all of them: what reads a request is compiled once. The listener ends each connection in time. */
function joinServer({ join }: AgentListenerOptions): RpcServer {
  const handler = { fn: (request: JoinRequest) => join(request, callerHost()) } as Handler;
  return createServer({
    schema: JOIN_SCHEMA,
    handlers: { join: handler },
    instance: NUCLEUS,
    limits: UNAUTHENTICATED_LIMITS,
  });
}
