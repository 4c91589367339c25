import { constants } from "node:os";
import { CellError, type Code, formatAddress } from "../../base/mod.ts";
import { type Credentials, RefusalLog, type Trust } from "../identity/mod.ts";
import { ignoreDatagramErrors, shareDatagramPort } from "../../host/sys/mod.ts";
import { FloodGate } from "./flood_gate.ts";
import { type CredentialsSource, type ListenTlsOptions, portsOf, type TlsListener } from "../tls/mod.ts";
import { SecondAddressSockets } from "../udp/mod.ts";
import { InboundHandshake, type ListenerContext } from "./inbound_handshake.ts";
import { DEFAULT_QUIC_OPTIONS, type QuicOptions } from "./quic_options.ts";
import type { QuicLink } from "./quic_link.ts";
import { describeAddress } from "./address.ts";
import {
  loadQuic,
  type QuicAddress,
  type QuicEndpoint,
  type QuicRuntime,
  type QuicSession,
} from "./runtime_bindings.ts";
import { listenOptions, SOCKET_OPTIONS } from "./session_options.ts";
import { unrefLinger } from "./unref_linger.ts";

/** The options of `listenQuic`. */
export interface ListenQuicOptions extends Pick<ListenTlsOptions, "port" | "credentials" | "trust" | "farthestRttMs"> {
  /** An address of this machine; "0.0.0.0" and "::" are all of them. */
  readonly host: string;
  /** Receives each connection whose client has proved which instance it is. */
  onLink(link: QuicLink): void;
  /** Called for refused connections, at most REPORTS_MAX times a second. */
  onRefused?(error: CellError): void;
  /** Overrides of the QUIC timeouts and limits. @default DEFAULT_QUIC_OPTIONS */
  readonly options?: Partial<QuicOptions>;
}

/** A port that accepts connections. */
export type QuicListener = Omit<TlsListener, "closeWhere">;

/**
 * Listens for instances of the cluster (QUIC, TLS 1.3, both sides show certificates). Throws INVALID_ARGUMENT for a host
 * that this machine does not have, ALREADY_EXISTS when the port, or every one of the range, is taken, PERMISSION_DENIED
 * when this user may not use it.
 */
export async function listenQuic(given: ListenQuicOptions): Promise<QuicListener> {
  const options = { ...DEFAULT_QUIC_OPTIONS, ...given.options };
  const listener = new PortListener(await loadQuic(), given, options);
  await listener.bind();
  return listener;
}

class PortListener implements QuicListener, ListenerContext {
  readonly shownCertificate: Uint8Array;
  readonly credentials: CredentialsSource;
  readonly trust: Trust;
  port = 0;
  address = "";
  private readonly handshakes = new Set<InboundHandshake>();
  private readonly refusals: RefusalLog;
  private readonly gate = new FloodGate(() => this.port);
  /**
   * The credentials that all of the listener's sockets present, including sockets opened after the certificate was
   * renewed.
   */
  private readonly shown: Credentials;
  private readonly seconds: SecondAddressSockets<QuicEndpoint>;
  private endpoint: QuicEndpoint | undefined;

  constructor(
    private readonly quic: QuicRuntime,
    private readonly given: ListenQuicOptions,
    readonly options: QuicOptions,
  ) {
    this.credentials = given.credentials;
    this.shown = given.credentials();
    this.shownCertificate = this.shown.certificate;
    this.seconds = new SecondAddressSockets(given.host, false, (address) => this.listenAtSecond(address));
    this.trust = given.trust;
    this.refusals = new RefusalLog((error) => given.onRefused?.(error));
  }

  get unauthenticated(): number {
    return this.handshakes.size;
  }

  async bind(): Promise<void> {
    const { host, port } = this.given;
    const ports = portsOf(port);
    for (const candidate of ports) {
      const endpoint = await this.listenAt(host, candidate);
      if (endpoint.address !== undefined) {
        this.begin(endpoint, endpoint.address);
        return await this.seconds.refresh();
      }
      const failure = await endpoint.closed.then(() => undefined, (error: Error) => error);
      if (errnoOf(failure) === constants.errno.EADDRINUSE && candidate !== ports.at(-1)) continue;
      const last = ports.length > 1 ? ` to ${candidate}` : "";
      throw bindError(`listening at ${formatAddress(host, ports[0] ?? candidate)}${last}`, failure);
    }
  }

  close(): Promise<void> {
    const { endpoint } = this;
    if (endpoint === undefined) return Promise.resolve();
    this.endpoint = undefined;
    // The endpoint closes and frees its port after its last connection ends.
    void endpoint.close();
    this.seconds.close();
    for (const handshake of [...this.handshakes]) handshake.abandon("this instance stopped listening");
    unrefLinger.onListenEnd();
    return Promise.resolve();
  }

  farthestRttMs(): number {
    return this.given.farthestRttMs?.() ?? 0;
  }

  onLink(link: QuicLink): void {
    this.given.onLink(link);
  }

  onDecided(handshake: InboundHandshake, error: CellError | undefined): void {
    this.handshakes.delete(handshake);
    if (error !== undefined) this.refusals.report(error);
  }

  /** Creates a listening QUIC endpoint. If binding fails, the endpoint's `address` is undefined. */
  private async listenAt(host: string, port: number): Promise<QuicEndpoint> {
    const options = listenOptions({ address: formatAddress(host, port), ...SOCKET_OPTIONS }, this.shown, this.options);
    const endpoint = await this.quic.listen((session) => this.accept(session), options);
    // `bind` reads the reason of a failed endpoint. A later failure must not end the process.
    endpoint.closed.catch(() => {});
    if (endpoint.address !== undefined) ignoreDatagramErrors(endpoint.address.port);
    return endpoint;
  }

  private async listenAtSecond(address: string): Promise<QuicEndpoint | undefined> {
    const endpoint = await this.listenAt(address, 0);
    if (endpoint.address === undefined) return undefined;
    if (shareDatagramPort(endpoint.address.port, this.port)) return endpoint;
    void endpoint.close();
    return undefined;
  }

  private begin(endpoint: QuicEndpoint, address: QuicAddress): void {
    this.endpoint = endpoint;
    this.port = address.port;
    this.address = describeAddress(address);
    unrefLinger.onListen();
  }

  private accept(session: QuicSession): void {
    this.gate.onDatagram();
    // Open sockets for any new addresses of this machine. If the client sent to such an address, its next packet then
    // reaches the right socket.
    void this.seconds.refresh();
    if (this.handshakes.size >= this.options.unauthenticatedMax) {
      const [oldest] = this.handshakes;
      oldest?.abandon("too many unauthenticated connections are open, and this one was the oldest");
    }
    this.handshakes.add(new InboundHandshake(session, this));
  }
}

/** Extracts the errno of a failed bind, which the runtime reports only in the message. */
function errnoOf(failure: Error | undefined): number | undefined {
  const number = /\((\d+)\)$/.exec(failure?.message ?? "")?.[1];
  return number === undefined ? undefined : Number(number);
}

function bindError(attempted: string, failure: Error | undefined): CellError {
  const [code, why] = BIND_ERRORS[errnoOf(failure) ?? 0] ?? ["UNAVAILABLE", failure?.message ?? "it closed at once"];
  return new CellError(code, `${attempted}: ${why}`, { cause: failure });
}

const BIND_ERRORS: { [errno: number]: [Code, string] } = {
  [constants.errno.EADDRINUSE]: ["ALREADY_EXISTS", "another process has that port"],
  [constants.errno.EADDRNOTAVAIL]: ["INVALID_ARGUMENT", "this machine does not have that address"],
  [constants.errno.EACCES]: ["PERMISSION_DENIED", "this user may not use that port"],
  [constants.errno.EMFILE]: ["RESOURCE_EXHAUSTED", "this process has too many open files"],
};
