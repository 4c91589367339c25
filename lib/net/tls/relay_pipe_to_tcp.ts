import { answerWithin, CellError, formatAddress, MINUTE, notStartedError, SECOND } from "../../base/mod.ts";
import { transferGarbage } from "../link/mod.ts";
import { piecesOf, PIPE_BYTES } from "./relay_pipe_outbox.ts";
import { prepare } from "./tcp_tuning.ts";
import { networkError } from "./tls_errors.ts";

/** The idle timeout of a relayed pipe. It is checked at this interval, so closing can take up to twice as long. */
export const RELAY_IDLE_MS = 5 * MINUTE;
/** How long the port behind a relay may take to accept; it is on the same machine. */
export const RELAY_CONNECT_MS = 2 * SECOND;
/** A relayed byte leaves one copy behind, where `transferGarbage` expects several. */
const GARBAGE_SHARE = 1 / 4;

/** The destination of a relay. */
export interface PipeToTcpOptions {
  /** The host to connect to. @default "127.0.0.1" */
  readonly host?: string;
  readonly port: number;
  /** A Unix socket to connect to in the place of the port. */
  readonly path?: string;
  /** The idle timeout. @default RELAY_IDLE_MS */
  readonly idleMs?: number;
}

/**
 * The far end of a `bytePipe`: connects to a port, sends it `bytes`, and yields the bytes that it sends back. Each
 * direction buffers at most PIPE_BYTES plus one chunk. The connection closes when either side ends, when it is idle, or
 * when the caller stops iterating. At the end of `bytes`, replies still in flight are dropped, because a closing link
 * reads no more (`Link.close`). Throws UNAVAILABLE: with `data.started` false if the connect fails, or after the idle
 * timeout.
 */
export async function* pipeToTcp(
  bytes: AsyncIterable<Uint8Array>,
  options: PipeToTcpOptions,
): AsyncGenerator<Uint8Array> {
  const source = bytes[Symbol.asyncIterator]();
  const connection = new RelayedConnection(options);
  try {
    await connection.open();
    connection.sendAll(source);
    yield* connection.chunks();
  } finally {
    connection.terminate();
    // Do not await this: `return` waits for a pending `next` of the source.
    source.return?.().catch(() => {});
  }
}

/** The events of an accepted socket that `spliceToTcp` has taken over. */
export type SplicedSocket = Pick<RelayedConnection, "onData" | "onDrain" | "onClosed">;

/** Joins an accepted socket with a new connection, until either ends. The socket's listener passes its events on. */
export function spliceToTcp(socket: Bun.Socket<unknown>, options: PipeToTcpOptions): SplicedSocket {
  const accepted = new RelayedConnection(options);
  accepted.onOpen(socket);
  accepted.watchIdle();
  accepted.sendAll(pipeToTcp(accepted.chunks(), options));
  return accepted;
}

const EVENTS: Bun.SocketHandler<RelayedConnection> = {
  binaryType: "uint8array",
  open: (socket) => socket.data.onOpen(socket),
  data: (socket, chunk) => socket.data.onData(chunk),
  drain: (socket) => socket.data.onDrain(),
  close: (socket, error) => socket.data.onClosed(error),
  error: (socket, error) => socket.data.onClosed(error),
  // Ignored here, because the promise of `Bun.connect` is rejected with the same error.
  connectError: () => {},
};

/** A TCP connection with backpressure in both directions. */
class RelayedConnection {
  private socket: Bun.Socket<unknown> | undefined;
  private inbox: Uint8Array[] = [];
  private inboxBytes = 0;
  private closed = false;
  private error: CellError | undefined;
  private movedBytes = 0;
  private idleTimer: ReturnType<typeof setTimeout> | undefined;
  private wakeReader: () => void = () => {};
  private wakeWriter: () => void = () => {};

  constructor(private readonly options: PipeToTcpOptions) {}

  private get address(): string {
    return formatAddress(this.options.host ?? "127.0.0.1", this.options.port);
  }

  async open(): Promise<void> {
    const { host = "127.0.0.1", port, path } = this.options;
    const attempted = `relaying to ${this.address}`;
    try {
      const connected = path === undefined
        ? Bun.connect<RelayedConnection>({ hostname: host, port, data: this, socket: EVENTS })
        : Bun.connect<RelayedConnection>({ unix: path, data: this, socket: EVENTS });
      await answerWithin(connected, RELAY_CONNECT_MS, () => {
        const error = `${attempted}: nobody accepted within ${RELAY_CONNECT_MS} ms`;
        throw notStartedError("UNAVAILABLE", error);
      });
    } catch (error) {
      throw networkError(attempted, error);
    }
    this.watchIdle();
  }

  /** Sends everything that `source` has, then closes this side. */
  sendAll(source: AsyncIterator<Uint8Array>): void {
    this.pump(source).then(() => this.socket?.end(), () => this.terminate())
      // A source that is itself a connection has to end with this one.
      .then(() => source.return?.()).catch(() => {});
  }

  async *chunks(): AsyncGenerator<Uint8Array> {
    while (true) {
      const chunk = this.inbox.shift();
      if (chunk !== undefined) {
        this.inboxBytes -= chunk.length;
        if (this.inboxBytes <= PIPE_BYTES / 2) this.socket?.resume();
        yield* piecesOf(chunk);
        transferGarbage.count(chunk.length * GARBAGE_SHARE);
      } else if (this.closed) {
        if (this.error !== undefined) throw this.error;
        return;
      } else await new Promise<void>((resolve) => this.wakeReader = resolve);
    }
  }

  terminate(error?: CellError): void {
    this.error ??= error;
    this.socket?.terminate();
    this.onClosed();
  }

  onOpen(socket: Bun.Socket<unknown>): void {
    // Close a socket that finished connecting after the relay had already been terminated.
    if (this.closed) return socket.terminate();
    prepare(socket);
    this.socket = socket;
  }

  onData(chunk: Uint8Array): void {
    this.movedBytes += chunk.length;
    this.inbox.push(chunk);
    this.inboxBytes += chunk.length;
    if (this.inboxBytes > PIPE_BYTES) this.socket?.pause();
    this.wakeReader();
  }

  onDrain(): void {
    this.wakeWriter();
  }

  onClosed(error?: Error): void {
    if (this.closed) return;
    this.closed = true;
    if (error !== undefined) this.error ??= networkError(`relaying to ${this.address}`, error);
    clearTimeout(this.idleTimer);
    this.wakeReader();
    this.wakeWriter();
  }

  private async pump(source: AsyncIterator<Uint8Array>): Promise<void> {
    while (!this.closed) {
      const { done, value } = await source.next();
      if (done) return;
      await this.send(value);
      transferGarbage.count(value.length * GARBAGE_SHARE);
    }
  }

  private async send(bytes: Uint8Array): Promise<void> {
    for (let sent = 0; sent < bytes.length && !this.closed;) {
      const taken = this.socket?.write(bytes, sent, bytes.length - sent) ?? -1;
      if (taken < 0) return this.terminate();
      sent += taken;
      this.movedBytes += taken;
      if (sent < bytes.length) await new Promise<void>((resolve) => this.wakeWriter = resolve);
    }
  }

  watchIdle(): void {
    const { idleMs = RELAY_IDLE_MS } = this.options;
    const before = this.movedBytes;
    this.idleTimer = setTimeout(() => {
      if (this.movedBytes !== before) return this.watchIdle();
      const why = `nothing was sent either way for ${idleMs} ms`;
      this.terminate(new CellError("UNAVAILABLE", `relaying to ${this.address}: ${why}`));
    }, idleMs);
  }
}
