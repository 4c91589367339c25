import { CellError, formatAddress, plainHost, toCellError } from "../../base/mod.ts";
import { keyCertificatePem, type KeyPair, privateKeyPem } from "../identity/mod.ts";
import { type AnonymousPeer, networkOf, StreamLink } from "../link/mod.ts";
import { ADMITTED, refusalFrame } from "./admission_frame.ts";
import { HandshakeLimiter } from "./handshake_limiter.ts";
import { ANONYMOUS_QUEUE_BYTES, HANDSHAKE_BYTES_MAX } from "./inbound_handshake.ts";
import { keyServerOptions, PROTOCOL, type SecureOptions } from "./secure_options.ts";
import { prepare } from "./tcp_tuning.ts";
import { networkError } from "./tls_errors.ts";
import { DEFAULT_TLS_LIMITS } from "./unauthenticated_client_limits.ts";

/** The maximum length of the line with which a client names a service. */
const NAME_BYTES_MAX = 256;
const NEWLINE = 10;

/** The options of `listenOpen`. */
export interface ListenOpenOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** The key that clients pin. */
  readonly key: KeyPair;
  /**
   * Returns the receiver of the link of a client at `network` (see `networkOf`) that asks for `name`. The client is told
   * the message of an error that this throws.
   */
  admit(name: string, network: string): (link: StreamLink<AnonymousPeer>) => void;
}

/** A port for clients without a certificate. */
export interface OpenListener {
  readonly port: number;
  /** Stops accepting connections. Established links stay open. */
  close(): void;
}

type Socket = Bun.Socket<Arrival | undefined>;

/**
 * Listens for clients that show no certificate, pin `key`, and name a service in a line after the handshake. Throws
 * like `listenTls`.
 */
export async function listenOpen(options: ListenOpenOptions): Promise<OpenListener> {
  const { host, port, key } = options;
  const tls = keyServerOptions(privateKeyPem(key), await keyCertificatePem(key));
  const limiter = new HandshakeLimiter(DEFAULT_TLS_LIMITS);
  const arriving = new Set<Arrival>();
  const open = (raw: Socket): void => {
    // The address is undefined if the client has already disconnected, despite the declared type.
    const remoteAddress = raw.remoteAddress as string | undefined;
    if (remoteAddress === undefined) return raw.terminate();
    const from = plainHost(remoteAddress);
    // Idle connections must not lock others out, so the oldest handshake gives way.
    let refusal = limiter.enter(from);
    if (refusal === "too many at once") {
      arriving.values().next().value?.abort();
      refusal = limiter.enter(from);
    }
    if (refusal !== undefined) return raw.terminate();
    const arrival: Arrival = new Arrival(options, from, raw, () => {
      if (arriving.delete(arrival)) limiter.leave(from);
    });
    arriving.add(arrival);
    arrival.begin(tls);
  };
  try {
    const listener = Bun.listen<Arrival | undefined>({
      hostname: host,
      port,
      socket: { open, data: (raw, chunk) => raw.data?.onRecord(chunk) },
    });
    return {
      port: listener.port,
      close(): void {
        listener.stop();
        for (const arrival of [...arriving]) arrival.abort();
      },
    };
  } catch (error) {
    throw networkError(`listening at ${formatAddress(host, port)}`, error);
  }
}

/** One connection, from its first byte until it is a link or is closed. */
class Arrival {
  link: StreamLink<AnonymousPeer> | undefined;
  #socket: Socket;
  #line: Buffer = Buffer.alloc(0);
  #recordBytesLeft = HANDSHAKE_BYTES_MAX;
  #isRefused = false;
  readonly #address: string;
  readonly #timer = setTimeout(() => this.abort(), DEFAULT_TLS_LIMITS.handshakeMs);

  /** `onSettled` may be called more than once. */
  constructor(
    private readonly options: ListenOpenOptions,
    private readonly host: string,
    raw: Socket,
    private readonly onSettled: () => void,
  ) {
    this.#socket = raw;
    this.#address = formatAddress(host, raw.remotePort);
  }

  begin(tls: SecureOptions): void {
    const raw = this.#socket;
    prepare(raw);
    raw.data = this;
    // The runtime has the option `isServer`; its type declarations do not.
    const upgrade = { data: this, tls, socket: EVENTS, isServer: true } as Bun.TLSUpgradeOptions<Arrival | undefined>;
    try {
      this.#socket = raw.upgradeTLS(upgrade)[1];
    } catch {
      // The client has disconnected meanwhile.
      this.abort();
    }
  }

  /** Counts encrypted bytes against the handshake's limit, before TLS reads them. */
  onRecord(chunk: Uint8Array): void {
    if (this.link === undefined && (this.#recordBytesLeft -= chunk.length) < 0) this.abort();
  }

  onData(chunk: Uint8Array): void {
    if (this.link !== undefined) return this.link.onData(chunk);
    if (this.#isRefused) return;
    const line = this.#line = Buffer.concat([this.#line, chunk]);
    if (line.length <= NAME_BYTES_MAX && !line.includes(NEWLINE)) return;
    try {
      const isName = line.length <= NAME_BYTES_MAX && line.indexOf(NEWLINE) === line.length - 1;
      if (!isName || this.#socket.alpnProtocol !== PROTOCOL) {
        throw new CellError("INVALID_ARGUMENT", `expected ${PROTOCOL}, and one line with the name of a service`);
      }
      this.#admit(line.toString("latin1", 0, line.length - 1));
    } catch (error) {
      this.#isRefused = true;
      this.#socket.end(refusalFrame(toCellError(error).message));
    }
  }

  onClosed(error?: Error): void {
    this.#settle();
    this.link?.onClosed(error);
  }

  abort(): void {
    this.#isRefused = true;
    this.#settle();
    this.#socket.terminate();
  }

  #admit(name: string): void {
    const receive = this.options.admit(name, networkOf(this.host));
    this.#settle();
    const peer: AnonymousPeer = { kind: "anonymous", address: this.#address, calls: name };
    const link = this.link = new StreamLink(this.#socket, peer, "tls", {
      gathers: true,
      queueHighBytes: ANONYMOUS_QUEUE_BYTES,
    });
    link.writer.append(ADMITTED);
    link.commit();
    receive(link);
  }

  #settle(): void {
    clearTimeout(this.#timer);
    this.onSettled();
  }
}

const EVENTS: Bun.SocketHandler<Arrival | undefined> = {
  binaryType: "uint8array",
  // The runtime closes the socket of a failed handshake.
  handshake: () => {},
  data: (socket, chunk) => socket.data?.onData(chunk),
  drain: (socket) => socket.data?.link?.onDrain(),
  close: (socket, error) => socket.data?.onClosed(error),
  error(socket, error) {
    socket.data?.onClosed(error);
    // The socket is still open if the error came from a handler.
    socket.terminate();
  },
};
