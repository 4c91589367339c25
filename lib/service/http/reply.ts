import { CellError, FAILURE_MARK, headerOf, KIB, orElse, OUTAGE_HEADER, withoutHeaders } from "../../base/mod.ts";
import { PushedStream } from "../../rpc/mod.ts";
import {
  type ResponseHead,
  type ResponsePart,
  type SocketMessage,
  type SocketPart,
  withFailure,
} from "../proxy_protocol/mod.ts";

/** The most bytes of a body in one part. Other calls on the same connection wait for one part at a time. */
export const PART_BYTES_MAX: number = 64 * KIB;

/** An empty body. */
export const NO_BYTES: Uint8Array = new Uint8Array(0);

const SERVER_ERROR = new CellError("UNKNOWN", "the response has a status of 500 or more");

/**
 * The stream of parts in which a worker returns an HTTP response to the gateway. A `Source` writes to it, and the RPC
 * server reads it.
 */
export class Reply extends PushedStream<ResponsePart | SocketPart> {
  /** The response's status; undefined until `start`. */
  status: number | undefined = undefined;
  /** Whether a status of 500 or more counts as an error of the release. */
  mayCountAsError = true;
  #head: ResponseHead | undefined = undefined;

  /** With `isSocket` the parts are those of `$cell_websocket`. */
  constructor(private readonly isSocket = false) {
    super();
  }

  /** Sets the head, which is sent with the next `write`. */
  start(head: ResponseHead): void {
    this.#head = forGateway(head);
    this.status = head.status;
  }

  /** Sends bytes of the body. The last ones end the reply, unless messages follow. The bytes must not change afterwards. */
  write(bytes: Uint8Array, isLast: boolean): void {
    let rest = bytes;
    for (; rest.length > PART_BYTES_MAX; rest = rest.subarray(PART_BYTES_MAX)) {
      this.#pushPart(rest.subarray(0, PART_BYTES_MAX), false);
    }
    if (rest.length > 0 || isLast || this.#head !== undefined) this.#pushPart(rest, isLast);
    const isError = this.mayCountAsError && this.status! >= 500;
    if (isLast && !(this.isSocket && this.status === 101)) this.end(isError ? SERVER_ERROR : undefined);
    else this.flush();
  }

  /** Sends the rest of the body, no faster than the caller takes it. Rejects with what `body` throws. */
  async pipe(body: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const bytes of body) {
      this.write(bytes, false);
      if (this.isFull) await this.drained();
      if (this.isOver) return;
    }
    this.write(NO_BYTES, true);
  }

  /** Sends a whole response. */
  send(status: number, headers: readonly string[], body: Uint8Array = NO_BYTES): void {
    this.start({ status, headers });
    this.write(body, true);
  }

  /** Sends a whole response of plain text; for HEAD, only its head. */
  sendText(method: string, status: number, text: string, headers: readonly string[] = []): void {
    const body = Buffer.from(text);
    const all = [...headers, "content-type", "text/plain;charset=utf-8", "content-length", `${body.length}`];
    this.send(status, all, method === "HEAD" ? NO_BYTES : body);
  }

  /** Sends a message of a WebSocket. */
  sendMessage(message: SocketMessage): void {
    this.push({ message }, message.bytes.length);
    this.flush();
  }

  #pushPart(bytes: Uint8Array, isLast: boolean): void {
    const head = this.#head;
    this.#head = undefined;
    const part = head === undefined ? { bytes, isLast } : { head, bytes, isLast };
    this.push(this.isSocket ? { response: part } : part, bytes.length);
  }
}

/** Removes Cell's marks from a 5xx, and puts a `failureMark` into the form that no gateway passes to a visitor. */
function forGateway(head: ResponseHead): ResponseHead {
  const { status, headers } = head;
  if (status < 500) return head;
  const plain = { status, headers: withoutHeaders(headers, (name) => name === FAILURE_MARK || name === OUTAGE_HEADER) };
  const mark = headerOf(headers, FAILURE_MARK);
  return mark === undefined ? plain : withFailure(plain, orElse(() => decodeURIComponent(mark), mark));
}
