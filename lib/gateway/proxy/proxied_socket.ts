import { SECOND, toCellError } from "../../base/mod.ts";
import {
  type ControlFrame,
  controlFrameIn,
  controlMessage,
  type SocketMessage,
  type SocketPart,
} from "../../service/proxy_protocol/mod.ts";
import { ClientSocket, isControlFrame } from "../websocket/mod.ts";
import type { ClientStream, ProxyCall } from "./proxy_call.ts";

/** Close codes (RFC 6455, 7.4). The first two stand for a close without a code, and for a lost connection. */
const NO_STATUS = 1005;
const ABNORMAL_CLOSURE = 1006;
const INTERNAL_ERROR = 1011;
const SERVICE_RESTART = 1012;
/** How long the service has to read the last messages and answer after the client has closed. */
const CLOSING_MS = 5 * SECOND;

/**
 * A client's WebSocket that is forwarded to a service. Its call can be retried until the upgrade, since it has no
 * messages before.
 */
export class ProxiedSocket implements ClientStream {
  readonly canReplay: boolean = true;
  /** The client's side of the WebSocket. The proxy passes it as `data` to `server.upgrade`. */
  readonly client: ClientSocket = new ClientSocket(() => this.#run());
  readonly #opened = Promise.withResolvers<void>();
  #attempt = 0;
  /** The client's pings that the runtime has answered, and the program has not yet. */
  #answeredPings = 0;

  constructor(private readonly call: ProxyCall<SocketPart>, private readonly onBroken: (error: unknown) => void) {}

  async *items(): AsyncGenerator<SocketMessage, void, void> {
    const attempt = ++this.#attempt;
    await this.#opened.promise;
    if (attempt !== this.#attempt) return;
    for await (const message of this.client.messages()) {
      if (typeof message === "string") yield { kind: "text", bytes: Buffer.from(message) };
      else if (!isControlFrame(message)) yield { kind: "binary", bytes: message };
      else {
        if (message.control === "ping") this.#answeredPings++;
        yield controlMessage(message);
      }
    }
    const { code, reason } = this.client.closure!;
    if (code === ABNORMAL_CLOSURE) return this.call.cancel();
    yield { kind: "close", bytes: Buffer.from(reason), ...code !== NO_STATUS && { code } };
  }

  /** Tells the client to connect again. */
  restart(): void {
    this.client.close(SERVICE_RESTART, "");
  }

  async #run(): Promise<void> {
    const { call, client } = this;
    let timer: Timer | undefined;
    client.closed.addEventListener("abort", () => timer = setTimeout(() => call.cancel(), CLOSING_MS).unref());
    this.#opened.resolve();
    try {
      for (let part; (part = await call.next()) !== undefined;) {
        if (part.message !== undefined && client.closure === undefined) await this.#pass(part.message);
      }
      // The service has dropped its connection without a close.
      if (client.closure === undefined) client.terminate();
    } catch (error) {
      if (client.closure !== undefined) return;
      if (toCellError(error).code === "UNAVAILABLE") return this.restart();
      this.onBroken(error);
      client.close(INTERNAL_ERROR, "");
    } finally {
      call.cancel();
      clearTimeout(timer);
    }
  }

  #pass(message: SocketMessage): Promise<void> | void {
    const frame = controlFrameIn(message);
    if (frame !== undefined) return this.#passControl(frame);
    const { kind, bytes, code } = message;
    if (kind === "binary") return this.client.send(bytes);
    // Decode with Buffer, because a TextDecoder would drop a leading U+FEFF.
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
    return kind === "text" ? this.client.send(text) : this.client.close(code, text);
  }

  #passControl(frame: ControlFrame): Promise<void> | void {
    if (frame.control === "ping" || this.#answeredPings === 0) return this.client.send(frame);
    // The client would get two pongs for one ping.
    this.#answeredPings--;
  }
}
