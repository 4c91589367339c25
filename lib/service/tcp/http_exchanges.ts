import { MIB } from "../../base/mod.ts";

/** The parser of `node:http`, which is llhttp. The runtime's types lack it. */
interface Parser {
  [callback: number]: unknown;
  initialize(kind: number, resource: object, headBytesMax: number): void;
  execute(bytes: Uint8Array): number | Error;
}

interface ParserModule {
  readonly HTTPParser:
    & (new () => Parser)
    & Record<"REQUEST" | "RESPONSE" | "kOnHeadersComplete" | "kOnMessageComplete", number>;
  readonly methods: readonly string[];
}

interface Head {
  readonly method: string | undefined;
  readonly status: number;
}

/** More than the server accepts. */
const HEAD_BYTES_MAX = 1 * MIB;
const SWITCHING_PROTOCOLS = 101;
const FINAL_STATUS_MIN = 200;
/** A head ends with these bytes, and so does a body in chunks. */
const EMPTY_LINE = "\n\r\n";
const LF = 0x0a;

/** Bytes of one request, or bytes that are not HTTP. */
export interface RequestPiece {
  readonly bytes: Uint8Array;
  /** The bytes as text, if they are a whole head. */
  readonly head?: string;
  /** Whether the request ends with them. */
  readonly isLast: boolean;
}

/** Follows both directions of an HTTP/1 connection, to tell whether its client still has an answer to get. */
export class HttpExchanges {
  /** The complete requests less the complete answers. An answer may be complete before its request. */
  #unanswered = 0;
  /** The methods of the requests whose answers have not begun. */
  readonly #methods: Head["method"][] = [];

  /** The numbers of the client's complete heads and requests. */
  #heads = 0;
  #requests = 0;
  #isHttp = true;

  readonly #onSent = parse(
    "REQUEST",
    ({ method }) => {
      this.#methods.push(method);
      this.#heads++;
    },
    () => {
      this.#unanswered++;
      this.#requests++;
    },
  );

  /** Takes the next bytes from the server. */
  readonly onReceived: (bytes: Uint8Array) => void = parse(
    "RESPONSE",
    (head) => isFinal(head) && this.#methods.shift() === "HEAD" ? "no body" : undefined,
    (head) => this.#unanswered -= Number(isFinal(head)),
  );

  /** The number of complete requests that lack a complete answer; -1 while an answer is ahead of its request. */
  get answersDue(): number {
    return this.#unanswered;
  }

  /** Stops looking for requests in the client's bytes, which belong to another protocol from now on. */
  leaveHttp(): void {
    this.#isHttp = false;
  }

  /** Follows the client's bytes, and cuts them where a head or a request ends. It holds a head back until it is whole. */
  async *piecesOf(input: AsyncIterable<Uint8Array>): AsyncGenerator<RequestPiece, void, void> {
    const held: Uint8Array[] = [];
    let headBytes = 0;
    let bodyBytesLeft = 0;
    for await (let rest of input) {
      while (rest.length > 0) {
        const bytes = rest.subarray(0, this.#isHttp ? bodyBytesLeft || endOfEmptyLine(rest) : rest.length);
        rest = rest.subarray(bytes.length);
        const requestsBefore = this.#requests;
        const wasInHead = this.#heads === requestsBefore;
        this.#isHttp &&= this.#onSent(bytes);
        const isLast = this.#requests > requestsBefore;
        held.push(bytes);
        // The parser's own limit does not count blanks and empty lines, which would pile up here.
        headBytes = this.#heads === requestsBefore ? headBytes + bytes.length : 0;
        this.#isHttp &&= headBytes <= HEAD_BYTES_MAX;
        if (!wasInHead || !this.#isHttp) {
          bodyBytesLeft = Math.max(0, bodyBytesLeft - bytes.length);
          for (const one of held.splice(0)) yield { bytes: one, isLast };
        } else if (this.#heads > requestsBefore) {
          const whole = Buffer.concat(held.splice(0));
          const head = whole.toString("latin1");
          bodyBytesLeft = Number(headerIn(head, "content-length"));
          yield { bytes: whole, head, isLast };
        }
      }
    }
  }
}

/** The values of a header in the text of a head, joined with commas; empty without one. */
export function headerIn(head: string, name: string): string {
  return Array.from(head.matchAll(new RegExp(`\\n${name}:(.*)`, "gi")), ([, value]) => value!.trim()).join();
}

/** The offset behind the first empty line, which may have begun in earlier bytes; the length without one. */
function endOfEmptyLine({ buffer, byteOffset, length }: Uint8Array): number {
  const bytes = Buffer.from(buffer, byteOffset, length);
  const early = bytes.subarray(0, 2).indexOf(LF);
  if (early !== -1) return early + 1;
  const at = bytes.indexOf(EMPTY_LINE);
  return at === -1 ? length : at + EMPTY_LINE.length;
}

function isFinal({ status }: Head): boolean {
  return status >= FINAL_STATUS_MIN || status === SWITCHING_PROTOCOLS;
}

/** Returns a function that parses one direction. It returns false from the first bytes that are not HTTP, such as a WebSocket's. */
function parse(
  kind: "REQUEST" | "RESPONSE",
  onHead: (head: Head) => "no body" | undefined,
  onEnd: (head: Head) => void,
): (bytes: Uint8Array) => boolean {
  const { HTTPParser, methods } = process.getBuiltinModule("_http_common") as ParserModule;
  const parser = new HTTPParser();
  let head: Head;
  let isHttp = true;
  parser.initialize(HTTPParser[kind], {}, HEAD_BYTES_MAX);
  parser[HTTPParser.kOnHeadersComplete] = (...[, , , method, , status]: number[]): number =>
    Number(onHead(head = { method: methods[method!], status: status! }) === "no body");
  parser[HTTPParser.kOnMessageComplete] = (): void => void onEnd(head);
  return (bytes) => isHttp &&= typeof parser.execute(bytes) === "number";
}
