import { CellError, headerOf, SECOND, withoutHeaders } from "../../base/mod.ts";
import {
  controlFrameIn,
  controlMessage,
  passesPings,
  PINGS_HEADER,
  type RequestHead,
  type SocketMessage,
} from "../proxy_protocol/mod.ts";
import type { Connection, ConnectionUser } from "./connection.ts";
import { Exchange, type ExchangeOwner } from "./exchange.ts";
import { NO_BYTES, type Reply } from "./reply.ts";
import { describeRequest } from "./request.ts";
import { clientFrame, CONTROL_BYTES_MAX, FrameError, FrameReader, Opcode } from "./websocket_frames.ts";

/** The GUID from which Sec-WebSocket-Accept is computed (RFC 6455, 1.3). */
const ACCEPT_SUFFIX = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
/** The headers of a handshake that concern one hop. */
const HANDSHAKE_HEADER = /^sec-websocket-(?:key|version|extensions|accept)$/;
/** How long a program may take to answer a close. */
const CLOSE_WAIT_MS = 5 * SECOND;
const GOING_AWAY = 1001;

/**
 * Opens a WebSocket to a program. A refusal is passed to `reply` unchanged; after an upgrade, messages pass both ways.
 */
export function openWebSocket(
  owner: ExchangeOwner,
  head: RequestHead,
  messages: AsyncIterable<SocketMessage>,
  reply: Reply,
): void {
  const key = crypto.getRandomValues(Buffer.alloc(16)).toString("base64");
  const headers = withoutHeaders(head.headers, (name) => HANDSHAKE_HEADER.test(name));
  headers.push("connection", "Upgrade", "upgrade", "websocket");
  headers.push("sec-websocket-version", "13", "sec-websocket-key", key);
  new Exchange(owner, { ...head, headers }, NO_BYTES, reply, (response, connection, rest) => {
    if (headerOf(response.headers, "sec-websocket-accept") !== Bun.SHA1.hash(key + ACCEPT_SUFFIX, "base64")) {
      throw new Error("its sec-websocket-accept does not match the key");
    }
    const hasPings = passesPings(head);
    const own = withoutHeaders(response.headers, (name) => HANDSHAKE_HEADER.test(name));
    reply.send(101, hasPings ? [...own, ...PINGS_HEADER] : own);
    const bridge = new Bridge(owner, describeRequest(head), connection, reply, hasPings);
    void bridge.forward(messages);
    bridge.onData(rest);
  }).start();
}

/** An open WebSocket to a program. Unless the caller `hasPings`, it answers the program's pings itself. */
class Bridge implements ConnectionUser {
  readonly #reader = new FrameReader((opcode, payload) => this.#onMessage(opcode, payload));
  #isCloseSent = false;
  /**
   * The timer that limits the wait for the program to close. It is set once the caller has closed the WebSocket or
   * disconnected.
   */
  #closeTimer: Timer | undefined;

  constructor(
    private readonly owner: ExchangeOwner,
    private readonly request: string,
    private readonly connection: Connection,
    private readonly reply: Reply,
    private readonly hasPings: boolean,
  ) {
    connection.user = this;
    // When the caller cancels, only start the close timeout. `forward` sends the close frame after the caller's
    // remaining messages.
    reply.onCancel = () => this.#limitClosing();
    reply.onDrain = () => connection.setPaused(false);
  }

  /** Sends the caller's messages to the program, and a close after them. */
  async forward(messages: AsyncIterable<SocketMessage>): Promise<void> {
    const { connection } = this;
    try {
      for await (const message of messages) {
        const { kind, bytes, code } = message;
        if (connection.isClosed) return;
        if (kind === "close") return this.#sendClose(code, bytes);
        connection.write(clientFrame(Opcode[controlFrameIn(message)?.control ?? kind], bytes));
        if (connection.isBackedUp) await connection.flushed();
      }
    } catch {
      // The call was cancelled or has lost its connection, which the close below tells the program.
    }
    this.#sendClose(GOING_AWAY, NO_BYTES);
  }

  onData(bytes: Buffer): void {
    try {
      this.#reader.read(bytes);
    } catch (error) {
      if (!(error instanceof FrameError)) throw error;
      const message = `the WebSocket of ${this.request} is closed with ${error.closeCode}: ${error.message}`;
      this.owner.warn(message);
      this.#sendClose(error.closeCode, NO_BYTES);
      this.reply.sendMessage({ kind: "close", bytes: NO_BYTES, code: error.closeCode });
      this.#end(new CellError("DATA_LOSS", message));
    }
    if (this.reply.isFull) this.connection.setPaused(true);
  }

  /** Ends the call without a close message. That is not an error, since servers drop idle clients this way. */
  onClose(): void {
    this.#end();
  }

  #onMessage(opcode: number, bytes: Buffer): void {
    const { connection, reply } = this;
    if (opcode === Opcode.text) reply.sendMessage({ kind: "text", bytes });
    else if (opcode === Opcode.binary) reply.sendMessage({ kind: "binary", bytes });
    else if (opcode === Opcode.close) {
      const code = bytes.length < 2 ? undefined : bytes.readUInt16BE(0);
      reply.sendMessage({ kind: "close", bytes: bytes.subarray(2), ...code !== undefined && { code } });
      this.#sendClose(code, NO_BYTES);
      this.#end();
    } else if (this.hasPings) {
      reply.sendMessage(controlMessage({ control: opcode === Opcode.ping ? "ping" : "pong", bytes }));
    } else if (opcode === Opcode.ping) connection.write(clientFrame(Opcode.pong, bytes));
  }

  #sendClose(code: number | undefined, reason: Uint8Array): void {
    if (this.#isCloseSent || this.connection.isClosed) return;
    this.#isCloseSent = true;
    const payload = code === undefined
      ? NO_BYTES
      : Buffer.concat([Uint8Array.of(code >> 8, code), reason]).subarray(0, CONTROL_BYTES_MAX);
    this.connection.write(clientFrame(Opcode.close, payload));
    this.#limitClosing();
  }

  #limitClosing(): void {
    this.#closeTimer ??= setTimeout(() => this.#end(), CLOSE_WAIT_MS).unref();
  }

  #end(error?: CellError): void {
    clearTimeout(this.#closeTimer);
    this.connection.close();
    this.reply.end(error);
  }
}
