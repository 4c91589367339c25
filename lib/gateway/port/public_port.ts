import { orElse, SECOND, succeeds } from "../../base/mod.ts";
import type { ListenAddress } from "../../host/home/mod.ts";
import {
  canShareListeningSockets,
  connectionsAt,
  ListeningSocket,
  PLACEHOLDER_ADDRESS,
} from "../../host/sys/tcp_listeners/mod.ts";
import type { Listener } from "../../net/mod.ts";
import type { ClientSocket } from "../websocket/mod.ts";
import { FirstHeadersLimit } from "./first_headers.ts";
import { RetiredServers } from "./retired_servers.ts";
import { SocketHandover } from "./socket_handover.ts";

/**
 * How long busy clients get to disconnect by themselves. Closing a keep-alive connection would fail a request that is
 * being sent.
 */
const LINGER_MS_MAX = 1 * SECOND;
/** The first TLS entry, which the runtime uses for unknown names. It has no certificate, so their handshakes fail. */
const NO_CERTIFICATE = { serverName: "invalid" };

/** A certificate and its key in PEM. `host` may begin with "*.". */
export interface ServedCertificate {
  readonly host: string;
  readonly chain: string;
  readonly key: string;
}

/** The options of `Bun.serve` that answer requests. */
export interface PortHandlers {
  fetch(request: Request, server: Bun.Server<ClientSocket>): Response | Promise<Response | undefined>;
  error(error: unknown): Response;
  readonly websocket: Bun.WebSocketHandler<ClientSocket>;
  readonly idleTimeout: number;
  /** A shorter limit for the headers of a connection's first request. */
  readonly firstHeadersMs?: number;
}

/** The server that gets the new connections. */
interface AcceptingServer {
  readonly server: Bun.Server<ClientSocket>;
  stopAccepting(): void;
}

/** An HTTP server, with TLS if it has a list of certificates. */
export class PublicPort {
  readonly port: number;
  readonly #retired = new RetiredServers();
  /** The server that accepts new connections; undefined once the port is closing. */
  #accepting: AcceptingServer | undefined;
  #offer: Listener | undefined;
  readonly #firstHeaders: FirstHeadersLimit | undefined;

  private constructor(
    private readonly address: ListenAddress,
    /** The shared listening socket; undefined on systems where each server needs its own. */
    private readonly socket: ListeningSocket | undefined,
    private readonly handlers: PortHandlers,
    certificates: readonly ServedCertificate[] | undefined,
  ) {
    this.#accepting = this.#accept(address.port, certificates);
    this.port = socket?.port ?? this.#accepting.server.port!;
    if (socket && handlers.firstHeadersMs) {
      this.#firstHeaders = new FirstHeadersLimit(this.port, handlers.firstHeadersMs);
    }
  }

  /**
   * Opens the port, or shares the listening socket of the gateway that this process replaces. Clients connect at once,
   * so `certificates` must be complete. The host "::" accepts IPv4 too. Throws the runtime's error, such as EADDRINUSE
   * or EACCES.
   */
  static async open(
    wanted: ListenAddress,
    handlers: PortHandlers,
    certificates?: readonly ServedCertificate[],
  ): Promise<PublicPort> {
    const address = usableAddress(wanted);
    if (!canShareListeningSockets()) return new PublicPort(address, undefined, handlers, certificates);
    const handover = new SocketHandover(address, certificates === undefined ? "http" : "https");
    const socket = await handover.request() ?? ListeningSocket.bind(address.host, address.port);
    try {
      socket.deferAccept();
      const opened = new PublicPort(address, socket, handlers, certificates);
      opened.#offer = await handover.offer(socket);
      return opened;
    } catch (error) {
      socket.close();
      throw error;
    }
  }

  /** Resolves when new connections get these certificates. If the runtime refuses one, it rejects and the old ones stay. */
  setCertificates(certificates: readonly ServedCertificate[]): Promise<void> {
    return Promise.try(() => {
      const old = this.#accepting;
      if (old === undefined) return;
      if (this.socket === undefined) {
        // The old server must free the port first, so test the certificates on another port before stopping it.
        void this.#serve(PLACEHOLDER_ADDRESS, certificates).stop(true);
        old.stopAccepting();
      }
      this.#accepting = this.#accept(this.port, certificates);
      this.#retire(old);
    });
  }

  /** Leaves new connections to the next gateway, if there is one. Resolves when busy clients have had time to move there. */
  async stopAccepting(): Promise<void> {
    if (this.#accepting === undefined) return;
    this.#firstHeaders?.[Symbol.dispose]();
    void this.#offer?.close();
    this.socket?.close();
    this.#retire(this.#accepting);
    this.#accepting = undefined;
    await this.#retired.untilUnused(LINGER_MS_MAX);
  }

  /** Stops accepting, lets the requests end until `timeUp` resolves, and closes all connections. */
  async close(timeUp: Promise<void>): Promise<void> {
    await this.stopAccepting();
    await this.#retired.drain(timeUp);
  }

  #accept(port: number, certificates: readonly ServedCertificate[] | undefined): AcceptingServer {
    const server = this.#serve(this.socket ? PLACEHOLDER_ADDRESS : { ...this.address, port }, certificates);
    try {
      return { server, stopAccepting: this.socket?.attach(server.port!) ?? (() => void server.stop()) };
    } catch (error) {
      void server.stop(true);
      throw error;
    }
  }

  #retire({ server, stopAccepting }: AcceptingServer): void {
    stopAccepting();
    // Listing the connections needs a free descriptor. Without the list, the server closes its idle ones at once.
    this.#retired.add(server, this.socket ? orElse(() => connectionsAt(this.port), []) : []);
  }

  #serve(
    { host, port }: ListenAddress,
    certificates: readonly ServedCertificate[] | undefined,
  ): Bun.Server<ClientSocket> {
    const named = certificates?.map(({ host, chain, key }) => ({ serverName: host, cert: chain, key }));
    return Bun.serve({
      ...this.handlers,
      fetch: async (request, server) => {
        this.#firstHeaders?.onRequest(server.requestIP(request));
        const response = await this.handlers.fetch(request, server);
        // Ask clients to reconnect while the port is closing. This is safe on HTTP/2, where the runtime omits the
        // header.
        if (this.#accepting === undefined) response?.headers.set("Connection", "close");
        return response;
      },
      hostname: host,
      port,
      development: false,
      reusePort: false,
      maxRequestBodySize: Number.MAX_SAFE_INTEGER,
      ...named && { tls: [NO_CERTIFICATE, ...named], http2: true },
    });
  }
}

/** Replaces the host "::" on a machine without IPv6. */
export function usableAddress(wanted: ListenAddress): ListenAddress {
  return wanted.host === "::" && !hasIpv6() ? { ...wanted, host: "0.0.0.0" } : wanted;
}

function hasIpv6(): boolean {
  return succeeds(() => Bun.listen({ hostname: "::", port: 0, socket: { data: () => {} } }).stop());
}
