import { rmSync } from "node:fs";
import { CellError, errorCode, formatAddress, plainHost, toCellError } from "../../base/mod.ts";
import { RefusalLog, type Trust } from "../identity/mod.ts";
import { type AnonymousPeer, networkOf, type RemotePeer, type StreamLink } from "../link/mod.ts";
import type { AdmitsCluster } from "./foreign_cluster_identity.ts";
import { InboundHandshake, type InboundOwner, type InboundSocket } from "./inbound_handshake.ts";
import { DEFAULT_TLS_LIMITS, type TlsLimits } from "./unauthenticated_client_limits.ts";
import { LinkRegistry } from "./revocable_link_registry.ts";
import { socketPath } from "../unix/mod.ts";
import { type CredentialsSource, serverOptions } from "./secure_options.ts";
import { HandshakeLimiter, type Refusal } from "./handshake_limiter.ts";
import { type PortRange, portsOf, prepare } from "./tcp_tuning.ts";
import { networkError } from "./tls_errors.ts";

/** The options of `listenTls`. */
export interface ListenTlsOptions {
  /** An address of this machine, or a name for one; "0.0.0.0" and "::" are all of them. */
  readonly host: string;
  /** The port to listen on. 0 picks any free port, and a range picks its first free port. */
  readonly port: number | PortRange;
  /**
   * A Unix socket to listen on instead of the port; the listener's `port` is then 0. Its clients count as coming from
   * loopback.
   */
  readonly path?: string;
  readonly credentials: CredentialsSource;
  readonly trust: Trust;
  /** Decides which other clusters are admitted. @default none */
  readonly admitsCluster?: AdmitsCluster | undefined;
  /** Receives each connection whose client has proved which instance it is. */
  onLink(link: StreamLink<RemotePeer>): void;
  /**
   * Receives each connection whose client has no certificate. Without this callback such clients are refused; a client
   * with an invalid certificate is always refused. The link counts as unauthenticated, and is closed after
   * `anonymousMs`.
   */
  onAnonymous?(link: StreamLink<AnonymousPeer>): void;
  /**
   * Called for refused connections: per second, for at most REPORTS_MAX failed handshakes and as many rate-limited
   * clients.
   */
  onRefused?(error: CellError): void;
  /** The longest round trip to a known peer, for a client whose own path cannot be measured. @default near */
  farthestRttMs?(): number;
  /** Overrides of the limits for unauthenticated clients. @default DEFAULT_TLS_LIMITS */
  readonly limits?: Partial<TlsLimits>;
}

/** A port that accepts connections. */
export interface TlsListener {
  readonly port: number;
  /** The address that the listener is bound to, such as "0.0.0.0:9043". */
  readonly address: string;
  /** The current number of unauthenticated clients. */
  readonly unauthenticated: number;
  /** Immediately destroys every link whose peer matches `isMeant` with `error`, and returns their number. */
  closeWhere(isMeant: (peer: RemotePeer) => boolean, error: CellError): number;
  /** Stops accepting connections and aborts the handshakes. Established links stay open. */
  close(): Promise<void>;
}

/**
 * Listens for instances of the cluster (TLS 1.3, both sides show certificates). Throws INVALID_ARGUMENT for a host that this
 * machine does not have, ALREADY_EXISTS when the port, or every one of the range, is taken, PERMISSION_DENIED when this
 * user may not use it.
 */
export function listenTls(options: ListenTlsOptions): Promise<TlsListener> {
  return Promise.resolve().then(() => new PortListener(options));
}

class PortListener implements TlsListener, InboundOwner {
  readonly port: number;
  readonly address: string;
  readonly trust: Trust;
  readonly limits: TlsLimits;
  readonly takesAnonymous: boolean;
  readonly admitsCluster: AdmitsCluster | undefined;
  private readonly gate: HandshakeLimiter;
  private readonly handshakes = new Set<InboundHandshake>();
  /** The unauthenticated clients, oldest first. */
  private readonly inside = new Set<InboundHandshake>();
  private readonly registry = new LinkRegistry();
  private readonly listener: Bun.SocketListener<InboundHandshake | undefined>;
  /** Separate logs for failed handshakes and for rate-limited clients, so that neither kind hides the other. */
  private readonly refusals: RefusalLog;
  private readonly turnedAway: RefusalLog;

  constructor(private readonly options: ListenTlsOptions) {
    this.trust = options.trust;
    this.limits = { ...DEFAULT_TLS_LIMITS, ...options.limits };
    this.takesAnonymous = options.onAnonymous !== undefined;
    this.admitsCluster = options.admitsCluster;
    this.gate = new HandshakeLimiter(this.limits);
    const tell = (error: CellError) => options.onRefused?.(error);
    this.refusals = new RefusalLog(tell);
    this.turnedAway = new RefusalLog(tell);
    const listener = options.path === undefined ? this.bind(options.host, options.port) : this.bindPath(options.path);
    this.listener = listener;
    this.port = options.path === undefined ? (listener as Bun.TCPSocketListener).port : 0;
    this.address = options.path ?? formatAddress(options.host, this.port);
  }

  get unauthenticated(): number {
    return this.gate.inside;
  }

  closeWhere(isMeant: (peer: RemotePeer) => boolean, error: CellError): number {
    return this.registry.closeWhere(isMeant, error);
  }

  close(): Promise<void> {
    this.listener.stop();
    for (const incoming of [...this.handshakes]) incoming.abandon();
    return Promise.resolve();
  }

  farthestRttMs(): number {
    return this.options.farthestRttMs?.() ?? 0;
  }

  onAdmitted(incoming: InboundHandshake, link: StreamLink<RemotePeer> | StreamLink<AnonymousPeer>): void {
    this.handshakes.delete(incoming);
    if (isInstance(link)) {
      this.inside.delete(incoming);
      this.gate.leave(incoming.host);
      this.registry.add(link);
      this.options.onLink(link);
    } else this.options.onAnonymous?.(link);
  }

  onRefused(error: CellError): void {
    this.refusals.report(error);
  }

  onGone(incoming: InboundHandshake): void {
    const { link } = incoming;
    this.handshakes.delete(incoming);
    if (link !== undefined && isInstance(link)) this.registry.remove(link);
    else {
      this.inside.delete(incoming);
      this.gate.leave(incoming.host);
    }
  }

  /**
   * Admits a client, evicting the oldest unauthenticated one (overall or of its address) if all slots are taken. An
   * honest client finishes before a rate-limited flood can evict it.
   */
  private enter(host: string): Refusal | undefined {
    const why = this.gate.enter(host);
    if (why !== "too many at once" && why !== "too many of this address") return why;
    const network = networkOf(host);
    const isInTheWay = (other: InboundHandshake) => why === "too many at once" || networkOf(other.host) === network;
    this.inside.values().find(isInTheWay)?.giveWay();
    return this.gate.enter(host);
  }

  private bind(host: string, port: number | PortRange): Bun.TCPSocketListener<InboundHandshake | undefined> {
    const ports = portsOf(port);
    for (const candidate of ports) {
      try {
        return Bun.listen({ hostname: host, port: candidate, socket: this.events() });
      } catch (error) {
        if (errorCode(error) === "EADDRINUSE" && candidate !== ports.at(-1)) continue;
        const last = ports.length > 1 ? ` to ${candidate}` : "";
        throw networkError(`listening at ${formatAddress(host, ports[0] ?? candidate)}${last}`, error);
      }
    }
    throw new CellError("INTERNAL", "a range of ports has at least one");
  }

  private bindPath(path: string): Bun.UnixSocketListener<InboundHandshake | undefined> {
    using bindable = socketPath(path);
    try {
      rmSync(path, { force: true });
      return Bun.listen({ unix: bindable.path, socket: this.events() });
    } catch (error) {
      throw networkError(`listening at ${path}`, error);
    }
  }

  /** Returns the handlers of the raw TCP socket, which see the TLS records before they are decrypted. */
  private events(): Bun.SocketHandler<InboundHandshake | undefined> {
    return { open: (socket) => this.accept(socket), data: (socket, chunk) => socket.data?.onRecord(chunk) };
  }

  /** Handles a new TCP connection, before its TLS handshake. */
  private accept(raw: InboundSocket): void {
    const { remotePort } = raw;
    // The address is undefined if the client has already disconnected, despite the declared type.
    const remoteAddress = this.options.path === undefined ? raw.remoteAddress as string | undefined : "127.0.0.1";
    if (remoteAddress === undefined) return raw.terminate();
    const host = plainHost(remoteAddress);
    const why = this.enter(host);
    if (why !== undefined) {
      raw.terminate();
      const attempted = `accepting a connection of ${host} at ${this.address}`;
      return this.turnedAway.report(new CellError("RESOURCE_EXHAUSTED", `${attempted}: ${why}. It may try again.`));
    }
    const rttMs = prepare(raw);
    const incoming = new InboundHandshake(this, host, formatAddress(host, remotePort));
    raw.data = incoming;
    this.handshakes.add(incoming);
    this.inside.add(incoming);
    try {
      const [, socket] = raw.upgradeTLS<InboundHandshake | undefined>(this.upgrade(incoming));
      incoming.begin(socket, rttMs);
    } catch (error) {
      // The credentials are missing, or the TLS stack has rejected them.
      raw.terminate();
      incoming.giveUp(toCellError(error, "INTERNAL"));
    }
  }

  private upgrade(incoming: InboundHandshake): Bun.TLSUpgradeOptions<InboundHandshake | undefined> {
    const upgrade = { data: incoming, tls: serverOptions(this.options.credentials()), socket: EVENTS };
    // The runtime has this option, as node:tls needs it; its type declarations do not.
    return { ...upgrade, isServer: true } as Bun.TLSUpgradeOptions<InboundHandshake | undefined>;
  }
}

const EVENTS: Bun.SocketHandler<InboundHandshake | undefined> = {
  binaryType: "uint8array",
  handshake: (socket, _, error) => socket.data?.onHandshake(error),
  data: (socket, chunk) => socket.data?.onData(chunk),
  drain: (socket) => socket.data?.onDrain(),
  close: (socket, error) => socket.data?.onClosed(error),
  error(socket, error) {
    socket.data?.onClosed(error);
    // The socket is still open if the error came from a handler.
    socket.terminate();
  },
};

function isInstance(link: StreamLink<RemotePeer> | StreamLink<AnonymousPeer>): link is StreamLink<RemotePeer> {
  return link.peer.kind === "instance";
}
