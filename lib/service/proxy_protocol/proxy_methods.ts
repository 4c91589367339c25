import { CellError, KIB } from "../../base/mod.ts";
import { finishSchema, type Method, objectType as object, type Schema, type Type } from "../../schema/mod.ts";
import type { ProgramSettings } from "./types.ts";

/**
 * The names of the internal RPC methods that carry HTTP requests, WebSockets and TCP connections. `types.ts` has their
 * messages.
 */
export const PROXY_METHODS = {
  /** `(head: RequestHead): AsyncIterable<ResponsePart>`, for GET and HEAD. It is idempotent. */
  get: "$cell_get",
  /** `(head: RequestHead, body: Uint8Array): AsyncIterable<ResponsePart>` */
  request: "$cell_request",
  /** `(head: RequestHead, body: AsyncIterable<Uint8Array>): AsyncIterable<ResponsePart>` */
  upload: "$cell_upload",
  /** `(head: RequestHead, messages: AsyncIterable<SocketMessage>): AsyncIterable<SocketPart>` */
  webSocket: "$cell_websocket",
  /** `(bytes: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>`. An empty item from the server closes its direction. */
  tcp: "$cell_tcp",
  /**
   * `(publicPort: number, bytes: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array>`: like `tcp`, for `[cell.ports]`.
   * A first, empty item confirms the connection.
   */
  port: "$cell_port",
  /** Like `port`, for `[cell] expose` and shared networks. With a method of its own, no outdated route of a gateway leads to such a port. */
  exposed: "$cell_exposed",
} as const;

/**
 * The maximum size of a request body of known length that is sent whole, with `PROXY_METHODS.request`. Other bodies are
 * streamed with `upload`.
 */
export const INLINE_BODY_BYTES_MAX: number = 64 * KIB;

/** The port of `PROXY_METHODS.exposed` that stands for that of `[cell.http]` or `[cell.tcp]`, whatever its number is. */
export const MAIN_PORT = 1;
/** The port at which images reach a site that has no fixed one. */
export const HTTP_PORT = 80;

/** Whether a service takes the connections of a shared network itself. Others have only HTTP, or one TCP port. */
export function takesPeers({ peers, command, cron }: Pick<ProgramSettings, "peers" | "command" | "cron">): boolean {
  return peers !== undefined && command !== undefined && cron === undefined;
}

const NAMES: ReadonlySet<string> = new Set(Object.values(PROXY_METHODS));

/** Whether a method's name is that of a proxy method. */
export function isProxyMethod(name: string): boolean {
  return NAMES.has(name);
}

/** The schema that a service with these settings serves. Throws INVALID_ARGUMENT if one of its methods has a reserved name. */
export function withProxyMethods(
  schema: Schema,
  settings: Pick<ProgramSettings, "http" | "isTcp" | "ports" | "image" | "peers" | "command" | "cron">,
): Schema {
  const { http, isTcp, ports, image } = settings;
  const isExposed = image?.expose !== undefined || takesPeers(settings);
  if (http === undefined && !isTcp && ports === undefined && !isExposed) return schema;
  const taken = Object.keys(schema.methods).find(isProxyMethod);
  if (taken !== undefined) {
    throw new CellError("INVALID_ARGUMENT", `${schema.name} exports ${taken}, and cell needs this name. Rename it.`);
  }
  const methods = {
    ...schema.methods,
    ...http && httpMethods(),
    ...isTcp && { [PROXY_METHODS.tcp]: connectionMethod() },
    ...ports && { [PROXY_METHODS.port]: connectionMethod({ name: "publicPort", type: U16 }) },
    ...isExposed && { [PROXY_METHODS.exposed]: connectionMethod({ name: "port", type: U16 }) },
  };
  return finishSchema({ ...schema, methods });
}

/** Returns a schema without the internal methods that carry HTTP and TCP, with its fingerprint recomputed. */
export function withoutProxyMethods(schema: Schema): Schema {
  const typed = Object.entries(schema.methods).filter(([name]) => !isProxyMethod(name));
  if (typed.length === Object.keys(schema.methods).length) return schema;
  return finishSchema({
    ...schema,
    methods: Object.fromEntries(typed.map(([name, { gene: _, ...rest }]) => [name, rest])),
  });
}

type Signatures = { [name: string]: Omit<Method, "gene"> };

const BYTES: Type = { kind: "bytes" };
const TEXT: Type = { kind: "string" };
const U16: Type = { kind: "integer", format: "u16" };

function connectionMethod(...first: Method["params"]): Signatures[string] {
  return { params: [...first, { name: "bytes", type: BYTES, stream: true }], result: BYTES, resultStream: true };
}

function httpMethods(): Signatures {
  const headers: Type = { kind: "array", items: TEXT };
  const head = { name: "head", type: object({ method: TEXT, target: TEXT, headers, address: TEXT }) };
  const response = object({ bytes: BYTES, isLast: { kind: "boolean" } }, { head: object({ status: U16, headers }) });
  const kind: Type = {
    kind: "union",
    members: ["binary", "close", "text"].map((value) => ({ kind: "literal", value })),
  };
  const message = object({ kind, bytes: BYTES }, { code: U16 });
  const answers = { result: response, resultStream: true } as const;
  return {
    [PROXY_METHODS.get]: { params: [head], ...answers, idempotent: true },
    [PROXY_METHODS.request]: { params: [head, { name: "body", type: BYTES }], ...answers },
    [PROXY_METHODS.upload]: { params: [head, { name: "body", type: BYTES, stream: true }], ...answers },
    [PROXY_METHODS.webSocket]: {
      params: [head, { name: "messages", type: message, stream: true }],
      result: object({}, { response, message }),
      resultStream: true,
    },
  };
}
