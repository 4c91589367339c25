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

/** Follows both directions of an HTTP/1 connection, to tell whether its client still has an answer to get. */
export class HttpExchanges {
  /** The complete requests less the complete answers. An answer may be complete before its request. */
  #unanswered = 0;
  /** The methods of the requests whose answers have not begun. */
  readonly #methods: Head["method"][] = [];

  /** Takes the next bytes from the client. */
  readonly onSent: (bytes: Uint8Array) => void = parse(
    "REQUEST",
    ({ method }) => void this.#methods.push(method),
    () => this.#unanswered++,
  );

  /** Takes the next bytes from the server. */
  readonly onReceived: (bytes: Uint8Array) => void = parse(
    "RESPONSE",
    (head) => isFinal(head) && this.#methods.shift() === "HEAD" ? "no body" : undefined,
    (head) => this.#unanswered -= Number(isFinal(head)),
  );

  get isAnswerDue(): boolean {
    return this.#unanswered > 0;
  }
}

function isFinal({ status }: Head): boolean {
  return status >= FINAL_STATUS_MIN || status === SWITCHING_PROTOCOLS;
}

/** Returns a function that parses one direction, up to its first bytes that are not HTTP, such as a WebSocket's. */
function parse(
  kind: "REQUEST" | "RESPONSE",
  onHead: (head: Head) => "no body" | undefined,
  onEnd: (head: Head) => void,
): (bytes: Uint8Array) => void {
  const { HTTPParser, methods } = process.getBuiltinModule("_http_common") as ParserModule;
  const parser = new HTTPParser();
  let head: Head;
  let isHttp = true;
  parser.initialize(HTTPParser[kind], {}, HEAD_BYTES_MAX);
  parser[HTTPParser.kOnHeadersComplete] = (...[, , , method, , status]: number[]): number =>
    Number(onHead(head = { method: methods[method!], status: status! }) === "no body");
  parser[HTTPParser.kOnMessageComplete] = (): void => void onEnd(head);
  return (bytes) => void (isHttp &&= typeof parser.execute(bytes) === "number");
}
