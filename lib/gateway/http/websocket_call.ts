import { jsonText, KIB, MIB, Notifier, toCellError } from "../../base/mod.ts";
import { errorBody, HTTP_STATUS } from "../http_mapping/mod.ts";
import type { StreamingCall } from "./call_steps.ts";

/** The runtime collects a message unseen, so only its length and the number of sockets bound the memory. */
const MESSAGE_BYTES_MAX = 1 * MIB;
/** A socket counts as this many streams. */
export const STREAMS_PER_SOCKET = 4;
/** Above this many waiting characters the socket is not read. */
const WAITING_LENGTH_MAX = 256 * KIB;
/** A waiting message counts this much more than its length. */
const MESSAGE_COST = 64;
const NORMAL_CLOSURE = 1000;
/** A failed call closes with this plus the HTTP status of its code. */
const FAILURE_CLOSURE = 4000;

type Socket = Bun.ServerWebSocket<WebSocketCall>;

/** One call over a WebSocket. Each message is one JSON value; an empty message ends the client's stream. */
export class WebSocketCall {
  readonly #waiting: string[] = [];
  #waitingLength = 0;
  #takesMessages: boolean;
  readonly #changed = new Notifier();
  readonly #closed = new AbortController();
  #socket: Socket | undefined;

  /** `begin` starts the call with the client's messages, and with a signal that aborts when the client leaves. */
  constructor(
    takesStream: boolean,
    private readonly begin: (messages: AsyncIterable<string>, left: AbortSignal) => StreamingCall,
  ) {
    this.#takesMessages = takesStream;
  }

  async open(socket: Socket): Promise<void> {
    this.#socket = socket;
    const { signal } = this.#closed;
    try {
      const call = this.begin(this.#messages(), signal);
      for (let json; (json = await call.next()) !== undefined;) {
        socket.send(json);
        while (socket.getBufferedAmount() > 0 && !signal.aborted) {
          await this.#changed.after(this.#changed.count, signal);
        }
      }
      this.#end(NORMAL_CLOSURE, "");
    } catch (thrown) {
      const error = toCellError(thrown);
      socket.send(jsonText({ error: errorBody(error) }));
      this.#end(FAILURE_CLOSURE + HTTP_STATUS[error.code], error.code);
    }
  }

  onMessage(text: string): void {
    if (!this.#takesMessages) return;
    if (text === "") this.#takesMessages = false;
    else this.#waiting.push(text);
    this.#waitingLength += text.length + MESSAGE_COST;
    if (this.#waitingLength > WAITING_LENGTH_MAX) this.#socket!.pause();
    this.#changed.notify();
  }

  onDrain(): void {
    this.#changed.notify();
  }

  onClose(): void {
    this.#closed.abort();
  }

  #end(code: number, reason: string): void {
    this.#takesMessages = false;
    this.#socket!.resume();
    this.#socket!.close(code, reason);
  }

  async *#messages(): AsyncGenerator<string, void, void> {
    const { signal } = this.#closed;
    for (;;) {
      const seen = this.#changed.count;
      const isLast = !this.#takesMessages;
      yield* this.#waiting.splice(0);
      if (isLast) return;
      // A client that leaves has not ended its stream: the method must not take a part for the whole.
      signal.throwIfAborted();
      if (this.#waiting.length > 0) continue;
      this.#waitingLength = 0;
      this.#socket!.resume();
      await this.#changed.after(seen, signal);
    }
  }
}

/** Gives the events of each WebSocket to its call. The runtime pings a silent client, and drops one that does not answer. */
export const SOCKET_HANDLER: Bun.WebSocketHandler<WebSocketCall> = {
  maxPayloadLength: MESSAGE_BYTES_MAX,
  // Beyond this the runtime drops messages. A call sends one result at a time, so it is never reached.
  backpressureLimit: 2 ** 30,
  idleTimeout: 30,
  open: (socket) => socket.data.open(socket),
  message: (socket, message) => socket.data.onMessage(String(message)),
  drain: (socket) => socket.data.onDrain(),
  close: (socket) => socket.data.onClose(),
};
