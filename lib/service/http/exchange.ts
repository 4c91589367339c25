import {
  CellError,
  errorCode,
  FAILURE_MARK,
  headerOf,
  OUTAGE_HEADER,
  OUTAGE_TEXT,
  toCellError,
  withoutHeaders,
} from "../../base/mod.ts";
import { ownRefusal } from "../../rpc/mod.ts";
import type { RequestHead, ResponseHead } from "../proxy_protocol/mod.ts";
import type { Connection, ConnectionUser } from "./connection.ts";
import type { ConnectionPool, ConnectionWaiter } from "./connection_pool.ts";
import { NO_BYTES, type Reply } from "./reply.ts";
import { describeRequest, type RequestBody } from "./request.ts";
import { ResponseParser } from "./response_parser.ts";

const LINE_END = Buffer.from("\r\n");
const LAST_CHUNK = Buffer.from("0\r\n\r\n");

/** The state that all exchanges with one program share. */
export interface ExchangeOwner {
  readonly pool: ConnectionPool;
  warn(message: string): void;
}

/** Takes over a connection after status 101. `rest` has the bytes after the head. Throws if the head is invalid. */
export type Upgrade = (head: ResponseHead, connection: Connection, rest: Buffer, protocol?: string) => void;

/** One request to a program, and its response. Both directions stream at once. */
export class Exchange implements ConnectionWaiter, ConnectionUser {
  readonly #parser: ResponseParser;
  #connection: Connection | undefined;
  #isSent = false;
  #mayRepeat = false;

  constructor(
    private readonly owner: ExchangeOwner,
    private readonly head: RequestHead,
    private readonly body: RequestBody,
    private readonly reply: Reply,
    private readonly upgrade?: Upgrade,
  ) {
    this.#parser = new ResponseParser(head.method === "HEAD");
  }

  /** Sends the request as soon as there is a connection. */
  start(): void {
    this.reply.onCancel = () => this.#leave();
    this.owner.pool.acquire(this);
  }

  onConnection(connection: Connection): void {
    const { head: { method, target, headers }, body } = this;
    const isWhole = body instanceof Uint8Array;
    const isChunked = !isWhole && headerOf(headers, "content-length") === undefined;
    this.#connection = connection;
    connection.user = this;
    // Allow a retry of GET and HEAD on a reused connection, which the program may close while the request is in
    // transit.
    this.#mayRepeat = connection.isAnswered && isWhole && (method === "GET" || method === "HEAD");
    if (connection.isClosed) return this.onClose(undefined);
    let text = `${method} ${target} HTTP/1.1\r\n`;
    for (let i = 0; i < headers.length; i += 2) text += `${headers[i]}: ${headers[i + 1]}\r\n`;
    const bytes = Buffer.from(text + (isChunked ? "transfer-encoding: chunked\r\n\r\n" : "\r\n"), "latin1");
    this.#isSent = isWhole;
    connection.write(isWhole && body.length > 0 ? Buffer.concat([bytes, body]) : bytes);
    if (!isWhole) void this.#upload(connection, body, isChunked);
  }

  onRefused(error: Error): void {
    const message = `the program takes no connection: ${errorCode(error) ?? error.message}`;
    this.reply.end(ownRefusal(new CellError("UNAVAILABLE", message)));
  }

  onData(chunk: Buffer): void {
    const { reply } = this;
    const parser = this.#parser;
    const connection = this.#connection!;
    this.#mayRepeat = false;
    let bytes: Uint8Array;
    try {
      bytes = parser.read(chunk);
      if (parser.head?.status === 101) {
        if (this.upgrade === undefined) throw new Error("it has the status 101, and no upgrade was asked for");
        return this.upgrade(parser.head, connection, parser.rest, parser.protocol);
      }
    } catch (error) {
      return this.#break((error as Error).message);
    }
    if (parser.head === undefined) return;
    if (reply.status === undefined) {
      if (isOutagePage(parser.head, bytes)) return this.#replaceOutagePage(parser.head);
      reply.start(parser.head);
    }
    reply.write(bytes, parser.isDone);
    if (parser.isDone) {
      const isClean = parser.keepsAlive && parser.rest.length === 0 && this.#isSent && !connection.isBackedUp;
      this.#connection = undefined;
      if (isClean && this.upgrade === undefined) this.owner.pool.release(connection);
      else connection.close();
    } else if (reply.isFull) {
      reply.onDrain = () => this.#connection?.setPaused(false);
      connection.setPaused(true);
    }
  }

  onClose(error: Error | undefined): void {
    this.#connection = undefined;
    if (this.#mayRepeat) this.owner.pool.acquire(this);
    else if (this.#parser.endsByClose && (error === undefined || !this.#isSent)) this.reply.write(NO_BYTES, true);
    else this.#break(`the program closed the connection before ${this.reply.status ? "its end" : "its head"}`);
  }

  async #upload(connection: Connection, body: AsyncIterable<Uint8Array>, isChunked: boolean): Promise<void> {
    try {
      for await (const bytes of body) {
        if (this.#connection !== connection) return;
        connection.write(
          isChunked ? Buffer.concat([Buffer.from(`${bytes.length.toString(16)}\r\n`), bytes, LINE_END]) : bytes,
        );
        if (connection.isBackedUp) await connection.flushed();
      }
      if (isChunked) connection.write(LAST_CHUNK);
      this.#isSent = true;
    } catch (error) {
      this.#leave();
      this.reply.end(toCellError(error));
    }
  }

  #replaceOutagePage({ status, headers }: ResponseHead): void {
    const kept = withoutHeaders(headers, (name) => name.startsWith("content-"));
    kept.push(FAILURE_MARK, headerOf(headers, OUTAGE_HEADER)!);
    this.#leave();
    this.reply.sendText(this.head.method, status, OUTAGE_TEXT, kept);
  }

  #break(reason: string): void {
    const message = `the response to ${describeRequest(this.head)} is broken: ${reason}`;
    this.#leave();
    this.owner.warn(message);
    this.reply.end(new CellError("DATA_LOSS", message));
  }

  #leave(): void {
    this.owner.pool.withdraw(this);
    this.#connection?.close();
    this.#connection = undefined;
  }
}

/** Whether a default error handler has answered an outage. An application's own handler may copy the mark too. */
function isOutagePage({ status, headers }: ResponseHead, firstBytes: Uint8Array): boolean {
  if (status !== 503 || headerOf(headers, OUTAGE_HEADER) === undefined) return false;
  const isOfExpress = headerOf(headers, "content-security-policy") === "default-src 'none'" &&
    headerOf(headers, "content-type") === "text/html; charset=utf-8";
  const isOfFastify = new TextDecoder().decode(firstBytes).startsWith('{"statusCode":503,"code":');
  return isOfExpress || isOfFastify;
}
