import { CellError, failureMark, headerOf, outageOf, outageResponse } from "../../base/mod.ts";
import { thrownText } from "../errors/mod.ts";
import type { RequestHead, SocketMessage } from "../proxy_protocol/mod.ts";
import { type FetchExport, hasRoutes } from "./fetch_export.ts";
import { type PrivateServer, type RequestHandler, startPrivateServer } from "./private_server.ts";
import type { Reply } from "./reply.ts";
import { describeRequest, type RequestBody, type Source } from "./request.ts";
import { sendResponse } from "./send_response.ts";
import { withoutSecrets } from "../../host/logs/mod.ts";

/** Matches a host with an optional port. Other characters could change the path of the request's URL. */
const HOST = /^[\w.:[\]~%-]+$/;
const HIGH_BYTES = /[\x80-\xff]/g;
/** The key of the client's address in a request. A `WeakMap` would cost each request an entry. */
const ADDRESS = Symbol("address");

type AddressedRequest = Request & { [ADDRESS]?: string };

/** Answers HTTP requests by calling the `fetch` of a module's default export in this process. */
export class FetchSource implements Source {
  #private: PrivateServer | undefined;
  readonly #hasRoutes: boolean;

  /** The second argument of `fetch`: those members of Bun's server that have a meaning without a port. */
  readonly #server = ((inner: () => Bun.Server<unknown> | undefined) => ({
    requestIP({ [ADDRESS]: address }: AddressedRequest) {
      return address === undefined ? null : { address, family: address.includes(":") ? "IPv6" : "IPv4", port: 0 };
    },
    upgrade: (request: Request, options: { data: unknown }) =>
      request.headers.has("upgrade") && inner()!.upgrade(request, options),
    publish: (topic: string, data: string, compress?: boolean) => inner()?.publish(topic, data, compress) ?? 0,
    subscriberCount: (topic: string) => inner()?.subscriberCount(topic) ?? 0,
    get pendingWebSockets() {
      return inner()?.pendingWebSockets ?? 0;
    },
    // Does nothing, because requests to this server have no timeout to change.
    timeout() {},
    development: false,
  }))(() => this.#private?.server);

  /** Throws if `Bun.serve` rejects the export's `routes` or `websocket`. */
  constructor(private readonly exported: FetchExport, private readonly log: (line: string) => void) {
    this.#hasRoutes = hasRoutes(exported);
    if (this.#hasRoutes || exported.websocket !== undefined) this.#privateServer();
  }

  request(head: RequestHead, body: RequestBody, reply: Reply): void {
    // The runtime's `Request` would have no body.
    if ((head.method === "GET" || head.method === "HEAD") && (!(body instanceof Uint8Array) || body.length > 0)) {
      return reply.sendText(head.method, 400, `Bad Request: a ${head.method} cannot have a body. Send a POST`);
    }
    if (this.#hasRoutes) return this.#privateServer().request(head, body, reply);
    const controller = new AbortController();
    const request = requestOf(head, body, controller.signal);
    if (request === undefined) return reply.sendText(head.method, 400, "Bad Request");
    reply.onCancel = () => controller.abort();
    const send = (response: unknown) => sendResponse(head, checkedResponse(response), reply);
    const fail = (error: unknown) => void this.#fail(head, reply, error);
    try {
      const response = this.#call(this.exported.fetch!, request, head.address);
      (response instanceof Response ? send(response) : Promise.resolve(response).then(send))?.catch(fail);
    } catch (error) {
      fail(error);
    }
  }

  webSocket(head: RequestHead, messages: AsyncIterable<SocketMessage>, reply: Reply): void {
    this.#privateServer().webSocket(head, messages, reply);
  }

  close(): void {
    this.#private?.close();
    this.#private = undefined;
  }

  #privateServer(): PrivateServer {
    return this.#private ??= startPrivateServer(this.exported, {
      call: (handler, request, address) => this.#call(handler, request, address),
      recover: (error) => this.#recover("a request", error),
      warn: (message) => this.log(`warn: ${message}`),
    });
  }

  /** Calls a handler. As in Bun, `this` is the server, or the export itself if that is a class instance. */
  #call(handler: RequestHandler, request: AddressedRequest, address: string): unknown {
    request[ADDRESS] = address;
    const self = this.exported.constructor === Object ? this.#server : this.exported;
    return handler.call(self, request, this.#server);
  }

  async #fail(head: RequestHead, reply: Reply, error: unknown): Promise<void> {
    // Ignore an error after the client has disconnected. Most likely the handler failed only because the request's
    // signal or body was aborted.
    if (reply.isOver) return;
    const request = describeRequest(head);
    try {
      if (reply.status !== undefined) throw error;
      await sendResponse(head, await this.#recover(request, error), reply);
    } catch (thrown) {
      this.log(`error: the body of the response to ${request} failed: ${thrownText(thrown)}`);
      reply.end(new CellError("DATA_LOSS", `the body of the response to ${request} failed`));
    }
  }

  async #recover(request: string, error: unknown): Promise<Response> {
    try {
      const response = await this.exported.error?.(error);
      if (response instanceof Response) return checkedResponse(response);
    } catch (thrown) {
      error = thrown;
    }
    const text = thrownText(error);
    this.log(`error: ${request} failed: ${text}`);
    const page = outageOf(error) === undefined
      ? new Response("Internal Server Error", { status: 500 })
      : outageResponse();
    page.headers.set(...failureMark(withoutSecrets(text).split("\n", 1)[0]!));
    return page;
  }
}

function checkedResponse(response: unknown): Response {
  if (response instanceof Response && response.bodyUsed) {
    throw new TypeError("fetch returned a Response whose body was read or sent before. Return a new one, or a clone");
  }
  if (response instanceof Response && response.status >= 200) return response;
  const type = response === null ? "null" : typeof response;
  const found = response instanceof Response ? `the status ${response.status}` : type;
  throw new TypeError(`expected a Response from fetch, found ${found}`);
}

/** Builds a `Request`. Returns undefined for a host or a method that a `Request` cannot have. */
function requestOf(
  { method, target, headers }: RequestHead,
  body: RequestBody,
  signal: AbortSignal,
): Request | undefined {
  const host = headerOf(headers, "host")!;
  if (!HOST.test(host) || target === "*") return undefined;
  const scheme = headerOf(headers, "x-forwarded-proto") === "https" ? "https" : "http";
  const url = `${scheme}://${host}${target.replace(HIGH_BYTES, escape)}`;
  const isEmpty = method === "GET" || method === "HEAD" || (body instanceof Uint8Array && body.length === 0);
  let request: Request;
  try {
    request = new Request(url, {
      method,
      signal,
      body: isEmpty ? null : body instanceof Uint8Array ? body : streamOf(body),
    });
  } catch {
    return undefined;
  }
  const own = request.headers;
  for (let i = 0; i < headers.length; i += 2) own.append(headers[i]!, headers[i + 1]!);
  return request.method === method ? request : undefined;
}

function streamOf(body: AsyncIterable<Uint8Array>): ReadableStream<Uint8Array> {
  const chunks = body[Symbol.asyncIterator]();
  return new ReadableStream({
    async pull(controller) {
      const { done, value } = await chunks.next();
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel: () => void chunks.return?.().catch(() => {}),
  }, { highWaterMark: 0 });
}
