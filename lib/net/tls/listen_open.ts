import { CellError, formatAddress, plainHost, SECOND, toCellError } from "../../base/mod.ts";
import { keyCertificatePem, type KeyPair, privateKeyPem } from "../identity/mod.ts";
import { type AnonymousPeer, StreamLink } from "../link/mod.ts";
import { ADMITTED, refusalFrame } from "./admission_frame.ts";
import { HandshakeLimiter } from "./handshake_limiter.ts";
import { ANONYMOUS_QUEUE_BYTES, HANDSHAKE_BYTES_MAX } from "./inbound_handshake.ts";
import { type SplicedSocket, spliceToTcp } from "./relay_pipe_to_tcp.ts";
import { keyServerOptions, PROTOCOL, type SecureOptions } from "./secure_options.ts";
import { prepare, readTcpState } from "./tcp_tuning.ts";
import { networkError } from "./tls_errors.ts";
import { DEFAULT_TLS_LIMITS } from "./unauthenticated_client_limits.ts";

/** The maximum length of the line with which a client names a service. */
const NAME_BYTES_MAX = 256;
const NEWLINE = 10;
/** The first byte of TLS, which is no letter and so begins no HTTP request (RFC 8446, section 5.1). */
const HANDSHAKE_RECORD = 22;
/** A client of HTTP that reads nothing for one to two times as long is disconnected. */
const PLAIN_IDLE_MS = 30 * SECOND;

/** The options of `listenOpen`. */
export interface ListenOpenOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** The key that clients pin. */
  readonly key: KeyPair;
  /** The name whose links have `readTcpState`, so that their server closes them when the client is dead. */
  readonly watched?: string;
  /**
   * Returns the receiver of the link of a client at `from` that asks for `name`. The client is told
   * the message of an error that this throws.
   */
  admit(name: string, from: Origin): (link: StreamLink<AnonymousPeer>) => void;
  /**
   * Returns the Unix socket for a client that does not begin with TLS, and a slot to dispose of when it has left. The
   * client is disconnected if this throws. @default all such clients are
   */
  admitPlain?(from: Origin): { readonly path: string; readonly slot: Disposable };
}

/** The other end of a connection. */
export interface Origin {
  readonly host: string;
  readonly port: number;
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
    const arrival: Arrival = new Arrival(options, tls, { host: from, port: raw.remotePort }, raw, () => {
      if (arriving.delete(arrival)) limiter.leave(from);
    });
    arriving.add(arrival);
    prepare(raw);
    raw.data = arrival;
  };
  try {
    const listener = Bun.listen<Arrival | undefined>({
      hostname: host,
      port,
      socket: {
        open,
        data: (raw, chunk) => raw.data?.onRawData(chunk),
        drain: (raw) => raw.data?.plain?.socket.onDrain(),
        close: (raw, error) => raw.data?.onRawClosed(error),
      },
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
  /** Set for a client that does not speak TLS. */
  plain: { readonly socket: SplicedSocket; readonly slot: Disposable } | undefined;
  #isSecure = false;
  #socket: Socket;
  #line: Buffer = Buffer.alloc(0);
  #recordBytesLeft = HANDSHAKE_BYTES_MAX;
  #isRefused = false;
  readonly #timer = setTimeout(() => this.abort(), DEFAULT_TLS_LIMITS.handshakeMs);

  /** `onSettled` may be called more than once. */
  constructor(
    private readonly options: ListenOpenOptions,
    private readonly tls: SecureOptions,
    private readonly from: Origin,
    raw: Socket,
    private readonly onSettled: () => void,
  ) {
    this.#socket = raw;
  }

  /** Chooses the protocol by the first byte. Counts encrypted bytes against the handshake's limit, before TLS reads them. */
  onRawData(chunk: Uint8Array): void {
    if (this.plain !== undefined) return this.plain.socket.onData(chunk);
    if (this.link === undefined && (this.#recordBytesLeft -= chunk.length) < 0) return this.abort();
    if (this.#isSecure) return;
    try {
      if (chunk[0] === HANDSHAKE_RECORD) this.#upgrade(chunk);
      else this.#splice(chunk);
    } catch {
      // The client has disconnected meanwhile, or is beyond its quota.
      this.abort();
    }
  }

  onRawClosed(error?: Error): void {
    if (this.#isSecure) return;
    this.#settle();
    this.plain?.socket.onClosed(error);
    this.plain?.slot[Symbol.dispose]();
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

  /** `first` has been read from the socket already. */
  #upgrade(first: Uint8Array): void {
    this.#isSecure = true;
    // The runtime has the options `isServer` and `initialData`; its type declarations do not.
    const upgrade = { data: this, tls: this.tls, socket: EVENTS, isServer: true, initialData: first };
    this.#socket = this.#socket.upgradeTLS(upgrade as Bun.TLSUpgradeOptions<Arrival | undefined>)[1];
  }

  #splice(first: Uint8Array): void {
    if (this.options.admitPlain === undefined) return this.abort();
    const { path, slot } = this.options.admitPlain(this.from);
    this.#settle();
    this.plain = { socket: spliceToTcp(this.#socket, { port: 0, path, idleMs: PLAIN_IDLE_MS }), slot };
    this.plain.socket.onData(first);
  }

  #admit(name: string): void {
    const receive = this.options.admit(name, this.from);
    this.#settle();
    const peer: AnonymousPeer = {
      kind: "anonymous",
      address: formatAddress(this.from.host, this.from.port),
      calls: name,
    };
    const link = this.link = new StreamLink(this.#socket, peer, "tls", {
      gathers: true,
      queueHighBytes: ANONYMOUS_QUEUE_BYTES,
      readTcpState: name === this.options.watched ? readTcpState : undefined,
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
