import { KIB, MIB, Notifier } from "../../base/mod.ts";
import type { ControlFrame } from "../../service/proxy_protocol/mod.ts";

/**
 * The maximum size of a message. The runtime buffers it internally, so only this and the number of sockets bound the
 * memory.
 */
const MESSAGE_BYTES_MAX = 16 * MIB;
/** The size of the buffered incoming messages above which the gateway stops reading from a WebSocket. */
const WAITING_BYTES_MAX = 256 * KIB;
/** The overhead that is counted for each buffered message. */
const MESSAGE_COST = 64;
const MESSAGE_TOO_BIG = 1009;

type Message = string | Uint8Array | ControlFrame;
type Socket = Bun.ServerWebSocket<ClientSocket>;

/** The WebSocket of a client. It is the `data` of `server.upgrade`. */
export class ClientSocket {
  /** The code and the reason with which the socket has closed. */
  closure: { readonly code: number; readonly reason: string } | undefined;
  /** Whether `messages` includes the client's pings and pongs. The runtime answers a ping in any case. */
  takesPings = false;
  readonly #waiting: Message[] = [];
  #waitingBytes = 0;
  #takesMessages = true;
  readonly #changed = new Notifier();
  readonly #closed = new AbortController();
  #socket!: Socket;

  /** `run` begins when the socket is open, and must not throw. A message longer than `bytesMax` closes the socket. */
  constructor(
    private readonly run: (socket: ClientSocket) => Promise<void>,
    private readonly bytesMax: number = MESSAGE_BYTES_MAX,
  ) {}

  /** Aborts when the socket has closed. */
  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  /** The client's messages, until the socket has closed. */
  async *messages(): AsyncGenerator<Message, void, void> {
    for (;;) {
      const seen = this.#changed.count;
      yield* this.#waiting.splice(0);
      if (this.#waiting.length > 0) continue;
      if (this.closure !== undefined) return;
      this.#waitingBytes = 0;
      this.#socket.resume();
      await this.#changed.after(seen);
    }
  }

  /** Drops the waiting messages and all later ones. */
  ignoreMessages(): void {
    this.#takesMessages = false;
    this.#waiting.length = 0;
    this.#socket.resume();
  }

  /** Resolves when the message has left the process, or the socket has closed. */
  async send(message: Message): Promise<void> {
    if (isControlFrame(message)) this.#socket[message.control](message.bytes);
    else this.#socket.send(message);
    while (this.closure === undefined && this.#socket.getBufferedAmount() > 0) {
      await this.#changed.after(this.#changed.count);
    }
  }

  close(code: number | undefined, reason: string): void {
    this.ignoreMessages();
    this.#socket.close(code, reason);
  }

  /** Ends the connection without a closing handshake. */
  terminate(): void {
    this.#socket.terminate();
  }

  onOpen(socket: Socket): Promise<void> {
    this.#socket = socket;
    return this.run(this);
  }

  onMessage(message: Message): void {
    if (isControlFrame(message) && !this.takesPings) return;
    const bytes = Buffer.byteLength(isControlFrame(message) ? message.bytes : message);
    if (bytes > this.bytesMax) return this.close(MESSAGE_TOO_BIG, "");
    if (!this.#takesMessages) return;
    this.#waiting.push(message);
    this.#waitingBytes += bytes + MESSAGE_COST;
    if (this.#waitingBytes > WAITING_BYTES_MAX) this.#socket.pause();
    this.#changed.notify();
  }

  onDrain(): void {
    this.#changed.notify();
  }

  onClose(code: number, reason: string): void {
    this.closure = { code, reason };
    this.#closed.abort();
    this.#changed.notify();
  }
}

/** Whether a message of a `ClientSocket` is a ping or a pong. */
export function isControlFrame(message: Message): message is ControlFrame {
  return typeof message === "object" && "control" in message;
}

/** Gives the events of each WebSocket to its `ClientSocket`. The runtime pings a silent client, and drops one that does not answer. */
export const SOCKET_HANDLER: Bun.WebSocketHandler<ClientSocket> = {
  maxPayloadLength: MESSAGE_BYTES_MAX,
  // The runtime drops outgoing messages once this many bytes are buffered. The limit is never reached, because `send`
  // waits for each message to leave.
  backpressureLimit: 2 ** 30,
  idleTimeout: 30,
  open: (socket) => socket.data.onOpen(socket),
  message: (socket, message) => socket.data.onMessage(message),
  ping: (socket, bytes) => socket.data.onMessage({ control: "ping", bytes }),
  pong: (socket, bytes) => socket.data.onMessage({ control: "pong", bytes }),
  drain: (socket) => socket.data.onDrain(),
  close: (socket, code, reason) => socket.data.onClose(code, reason),
};
