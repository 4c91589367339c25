import { KIB, SECOND, toCellError } from "../../base/mod.ts";
import type { SocketMessage, SocketPart } from "../../service/proxy_protocol/mod.ts";
import { type RawClient, reset, send } from "../../service/tcp/mod.ts";
import type { ClientStream, ProxyCall } from "./proxy_call.ts";

/** The maximum size of one message. Larger ones would delay the other calls on their connection. */
const MESSAGE_BYTES_MAX = 64 * KIB;
/** How long a client has to read the last bytes and close, after the program has closed. */
const CLOSING_MS = 65 * SECOND;

/** A request for an upgrade to another protocol than WebSocket, and the bytes of both directions after it. */
export class ProxiedTunnel implements ClientStream {
  readonly canReplay: boolean = true;
  readonly #cancelled = new AbortController();
  readonly #opened = Promise.withResolvers<RawClient>();
  #client: RawClient | undefined;
  #attempt = 0;

  constructor(
    private readonly body: Uint8Array,
    requestSignal: AbortSignal,
    private readonly onBroken: (error: unknown) => void,
  ) {
    // The server aborts the request when it loses the connection to this tunnel.
    const onAbort = (): void => void (this.#client ?? this.#cancelled.abort());
    if (requestSignal.aborted) onAbort();
    else requestSignal.addEventListener("abort", onAbort);
  }

  /** Cancels the call. */
  get signal(): AbortSignal {
    return this.#cancelled.signal;
  }

  async *items(): AsyncGenerator<SocketMessage, void, void> {
    const attempt = ++this.#attempt;
    yield { kind: "binary", bytes: this.body };
    const { input } = await this.#opened.promise;
    if (attempt !== this.#attempt) return;
    // `for await` would end the input together with the call, and `run` could not read the rest.
    for (let bytes; (bytes = (await input.next()).value) !== undefined;) {
      for (let at = 0; at < bytes.length; at += MESSAGE_BYTES_MAX) {
        yield { kind: "binary", bytes: bytes.subarray(at, at + MESSAGE_BYTES_MAX) };
      }
    }
  }

  /** Breaks the connection, so that the client connects again. */
  readonly restart = (): void => reset(this.#client!.socket);

  /** Sends the 101, and passes bytes. Resolves when the client's connection is closed. Never throws. */
  async run(call: ProxyCall<SocketPart>, client: RawClient, headers: Headers, revoked?: AbortSignal): Promise<void> {
    const { socket } = this.#client = client;
    const closed = new Promise((resolve) => socket.on("error", () => {}).once("close", resolve));
    void closed.then(() => this.#cancelled.abort());
    revoked?.addEventListener("abort", this.restart);
    this.#opened.resolve(client);
    try {
      const lines = Array.from(headers, ([name, value]) => `${name}: ${value}\r\n`).join("");
      await send(
        socket,
        Buffer.from(`HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\n${lines}\r\n`, "latin1"),
      );
      for (let part; (part = await call.next()) !== undefined;) {
        if (part.message?.bytes.length) await send(socket, part.message.bytes);
      }
      socket.end();
    } catch (error) {
      if (!socket.destroyed && toCellError(error).code !== "UNAVAILABLE") this.onBroken(error);
      reset(socket);
    }
    call.cancel();
    const timer = setTimeout(this.restart, CLOSING_MS).unref();
    // Read on, because closing a socket with unread bytes resets it, and the client would lose the last answer.
    await discard(client.input).catch(this.restart);
    await closed;
    clearTimeout(timer);
    revoked?.removeEventListener("abort", this.restart);
  }
}

async function discard(input: RawClient["input"]): Promise<void> {
  while (!(await input.next()).done);
}
