import { CellError, KIB } from "../../base/mod.ts";
import type { ResponseHead, ResponsePart, SocketMessage, SocketPart } from "../proxy_protocol/mod.ts";

/** The most bytes of a body in one part. Other calls on the same connection wait for one part at a time. */
export const PART_BYTES_MAX: number = 64 * KIB;
/** A reply is full when this many bytes wait in it. */
const QUEUED_BYTES_MAX = 128 * KIB;
/** What a part counts beside its bytes, so that empty messages fill a reply too. */
const PART_OVERHEAD_BYTES = 64;

/** An empty body. */
export const NO_BYTES: Uint8Array = new Uint8Array(0);

const END: IteratorReturnResult<undefined> = { value: undefined, done: true };
const ENDED = Promise.resolve(END);
const SERVER_ERROR = new CellError("UNKNOWN", "the response has a status of 500 or more");

type Part = ResponsePart | SocketPart;

/** The result stream of a proxy method. A source writes the response to it, and the server of calls reads it. */
export class Reply<T extends Part = Part> implements AsyncIterableIterator<T> {
  /** Called when the caller leaves before the reply has ended. */
  onCancel: (() => void) | undefined;
  /** Called when a reply that was full takes parts again. */
  onDrain: (() => void) | undefined;
  /** Nothing more is taken: the reply has ended, or the caller has left. */
  isOver = false;
  /** Undefined until `start`. */
  status: number | undefined;

  #head: ResponseHead | undefined;
  #parts: Part[] = [];
  #queuedBytes = 0;
  #error: CellError | undefined;
  #reader: PromiseWithResolvers<IteratorResult<Part>> | undefined;

  /** With `isSocket` the parts are those of `$cell_websocket`. */
  constructor(private readonly isSocket = false) {}

  /** Whether the source should stop writing until `onDrain`. */
  get isFull(): boolean {
    return this.#queuedBytes >= QUEUED_BYTES_MAX;
  }

  /** Sets the head, which leaves with the next `write`. */
  start(head: ResponseHead): void {
    this.#head = head;
    this.status = head.status;
  }

  /** Sends bytes of the body. The last ones end the reply, unless messages follow. The bytes must not change afterwards. */
  write(bytes: Uint8Array, isLast: boolean): void {
    let rest = bytes;
    for (; rest.length > PART_BYTES_MAX; rest = rest.subarray(PART_BYTES_MAX)) {
      this.#writePart(rest.subarray(0, PART_BYTES_MAX), false);
    }
    if (rest.length > 0 || isLast || this.#head !== undefined) this.#writePart(rest, isLast);
    if (isLast && this.status !== 101) this.end(this.status! >= 500 ? SERVER_ERROR : undefined);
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
    this.#push({ message }, message.bytes.length);
  }

  /** Resolves when the reply is not full, or is over. It replaces `onDrain`. */
  async drained(): Promise<void> {
    if (this.isFull && !this.isOver) await new Promise<void>((resolve) => this.onDrain = resolve);
  }

  /** Ends the call after the parts that wait, with `error` if there is one. */
  end(error?: CellError): void {
    if (this.isOver) return;
    this.isOver = true;
    const reader = this.#reader;
    this.#reader = undefined;
    if (reader === undefined) this.#error = error;
    else if (error === undefined) reader.resolve(END);
    else reader.reject(error);
  }

  next(): Promise<IteratorResult<T>> {
    const part = this.#parts.shift();
    if (part !== undefined) {
      if (this.#parts.length === 0) this.#emptied();
      return Promise.resolve({ value: part as T, done: false });
    }
    if (this.isOver) return this.#error === undefined ? ENDED : Promise.reject(this.#error);
    return (this.#reader = Promise.withResolvers()).promise as Promise<IteratorResult<T>>;
  }

  return(): Promise<IteratorResult<T>> {
    if (this.isOver) return ENDED;
    this.end();
    this.#parts = [];
    this.onCancel?.();
    this.#emptied();
    return ENDED;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #writePart(bytes: Uint8Array, isLast: boolean): void {
    const head = this.#head;
    this.#head = undefined;
    const part = head === undefined ? { bytes, isLast } : { head, bytes, isLast };
    this.#push(this.isSocket ? { response: part } : part, bytes.length);
  }

  #push(part: Part, bytes: number): void {
    if (this.isOver) return;
    const reader = this.#reader;
    this.#reader = undefined;
    if (reader !== undefined) return reader.resolve({ value: part, done: false });
    this.#parts.push(part);
    this.#queuedBytes += bytes + PART_OVERHEAD_BYTES;
  }

  #emptied(): void {
    const wasFull = this.isFull;
    this.#queuedBytes = 0;
    if (wasFull) this.onDrain?.();
  }
}
