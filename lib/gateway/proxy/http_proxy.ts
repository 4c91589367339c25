import { answerWithin, CellError, certainlyNotStarted, headerOf, SECOND, toCellError } from "../../base/mod.ts";
import { notStarted, type Tracer } from "../../rpc/mod.ts";
import type { ReleaseAffinity, RemoteCallOptions, RunningRelease } from "../../rpc/routing/mod.ts";
import { openService } from "../../service/mod.ts";
import {
  asUpgrade,
  INLINE_BODY_BYTES_MAX,
  isTunnelled,
  passesPings,
  PINGS_HEADER,
  PROXY_METHODS,
  type RequestHead,
  type ResponseHead,
  type ResponsePart,
  type SocketPart,
} from "../../service/proxy_protocol/mod.ts";
import type { HeldClient } from "../../service/tcp/mod.ts";
import type { BusyClient } from "../context/mod.ts";
import {
  causedBy,
  reasonFor,
  REQUEST_ID_HEADER,
  requestIdOf,
  type RequestRecorder,
  traceOf,
} from "../http_mapping/mod.ts";
import type { ClientSocket } from "../websocket/mod.ts";
import { findAsset, type SearchedSite } from "./asset_search.ts";
import { ClientResponses, headersOf, type ResponseSource } from "./client_response.ts";
import { ClientWaits } from "./client_waits.ts";
import { afterUpload } from "./early_response.ts";
import { errorPage, statusResponse, withIdOnPage } from "./error_page.ts";
import { FailureLog, type FailureLogOptions } from "./failure_log.ts";
import { bodyLength, holdClient, isBodyHidden, tunnelledProtocol } from "./hidden_parts.ts";
import { type LaneKind, Lanes } from "./lanes.ts";
import { ProxiedSocket } from "./proxied_socket.ts";
import { ProxiedTunnel } from "./proxied_tunnel.ts";
import { ProxyCall } from "./proxy_call.ts";
import { requestHead } from "./request_head.ts";
import { RequestUpload } from "./request_upload.ts";
import { withProgramTags } from "./response_compression.ts";
import { withSiteHeaders } from "./site_headers.ts";
import { rememberInstance } from "./sticky_cookie.ts";
import { TrustedProxies } from "./trusted_proxies.ts";
import { type Visit, visitOf } from "./visit.ts";
import { lacksAsset, VisitorRouter } from "./visitor_router.ts";
import type { Site } from "./site_table.ts";

/**
 * The idle timeout of a client. It exceeds the 60 s of proxies in front, so that the proxy closes first and loses no
 * request.
 */
export const IDLE_SECONDS = 65;
/**
 * The time for the headers of a connection's first request, which the runtime rounds up to 12 s. A server that sets it
 * as its `idleTimeout` must give each request `IDLE_SECONDS`, which HTTP/1 then keeps for the connection.
 */
export const FIRST_HEADERS_SECONDS = 10;
/** The header that the proxy adds to its 503 responses, which tells clients when to retry. */
export const RETRY_AFTER: Record<string, string> = { "Retry-After": "5" };
/** How long a 404 waits for each further release that may have the asset. */
const OTHER_RELEASE_MS_MAX = 5 * SECOND;
const UPGRADED = 101;
const NO_BODY = new Uint8Array(0);
/** The status recorded for a request whose client has disconnected. No client receives it. */
export const CLIENT_CLOSED = 499;

/** The settings of a proxy. */
export interface ProxyOptions extends FailureLogOptions {
  /** The service name that the proxy calls as. */
  readonly name: string;
  readonly trustedProxies: readonly string[];
  readonly tracer: Tracer | undefined;
  readonly recorder: RequestRecorder;
}

/** A request for a site. */
export interface SiteRequest {
  readonly request: Request;
  readonly server: Bun.Server<ClientSocket>;
  readonly service: string;
  readonly site: Pick<Site, "path" | "errorPage" | "settings" | "visitors">;
  /** The request head, from `HttpProxy.headOf`. */
  readonly head: RequestHead;
  /** Cancels the request. */
  readonly signal: AbortSignal;
  /** Aborts when the token is revoked. It also closes an open tunnel. */
  readonly revoked?: AbortSignal;
  /** The client's connection, if a relay in front of the server offers it for an upgrade. */
  readonly client?: HeldClient | undefined;
  /** Whether text is compressed for a client that accepts it. @default false */
  readonly compresses?: boolean;
  /** The releases that should answer. For a browser, `HttpProxy.answer` chooses them. */
  readonly affinity?: ReleaseAffinity;
}

/** Passes requests and WebSockets to services. */
export class HttpProxy {
  readonly #lanes = new Lanes((service) => openService(service, { callerService: this.options.name }));
  readonly #visitors = new VisitorRouter();
  readonly #responses = new ClientResponses();
  readonly #bodies = new ClientWaits();
  readonly #sockets = new Set<ProxiedSocket | ProxiedTunnel>();
  readonly #failures: FailureLog;
  readonly #proxies: TrustedProxies;

  constructor(private readonly options: ProxyOptions) {
    this.#proxies = new TrustedProxies(options.trustedProxies);
    this.#failures = new FailureLog(options);
    options.stopping.addEventListener("abort", () => this.#sockets.forEach((socket) => socket.restart()));
  }

  /** The head that a service gets for a request. `target` is its path and query. */
  headOf(
    request: Request,
    server: Bun.Server<ClientSocket>,
    target: string,
    peer: string = server.requestIP(request)?.address ?? "",
  ): RequestHead {
    return requestHead(request, target, peer, this.#proxies, requestIdOf(request));
  }

  /** Whether `allow_from` lets in the visitor of this head, which is from `headOf`. */
  admits({ visitors }: Site, { address, headers }: RequestHead): boolean {
    if (visitors === undefined) return true;
    // The proxy's own address may well be in the list.
    return visitors.has(address) && !this.#proxies.hidesClient(headerOf(headers, "x-forwarded-for")!);
  }

  /** Returns the response with the request's id and the site's headers, and logs and traces a 5xx that Cell has made. */
  finish(request: Request, response: Response, site?: Partial<Pick<Site, "service" | "settings">>): Response {
    const service = site?.service ?? this.options.name;
    const { status } = response;
    const id = requestIdOf(request);
    response.headers.set(REQUEST_ID_HEADER, id);
    if (status < 400) return withSiteHeaders(response, site?.settings);
    const reason = reasonFor(response);
    if (status >= 500 && reason !== undefined) {
      // The error of a typed call is an ordinary answer, which its client can handle.
      const isTyped = response.headers.get("content-type")?.startsWith("application/json");
      this.#failures.add(request, service, reason, status, isTyped ? "info" : "warn");
      this.options.recorder.recordFailure(request, service, status, reason);
    }
    return withSiteHeaders(withIdOnPage(response, request, id), site?.settings);
  }

  /** Forwards a request and returns the response, or undefined after a WebSocket upgrade. Never throws. */
  async answer(asked: SiteRequest): Promise<Response | undefined> {
    const { request, server } = asked;
    if (isBodyHidden(request)) return this.#refuse(asked, `a ${request.method} cannot have a body. Send a POST`);
    try {
      const isSocket = request.method === "GET" && request.headers.get("upgrade")?.toLowerCase() === "websocket";
      const visit = visitOf(asked.service, asked.site.path, request, asked.head.target);
      if (visit !== undefined) return await this.#answerVisitor(asked, visit, isSocket);
      const affinity: ReleaseAffinity = { ...asked.affinity };
      if (isSocket) return await this.#openSocket({ ...asked, affinity });
      const response = await this.#request({ ...asked, affinity });
      rememberInstance(asked, affinity, response);
      return response;
    } catch (thrown) {
      server.timeout(request, IDLE_SECONDS);
      if (request.signal.aborted) return new Response(null, { status: CLIENT_CLOSED });
      const response = failureResponse(toCellError(thrown), asked.site.errorPage);
      if (response.status < 500) this.#logFailure(asked, thrown);
      return causedBy(response, thrown);
    }
  }

  /** Runs `call`, a browser's call of a site's typed method, with the release that the visitor stays with. */
  async withRelease(
    visit: Visit,
    call: (affinity: ReleaseAffinity) => Promise<Response | undefined>,
  ): Promise<Response | undefined> {
    const releases = await this.releasesOf(visit.service);
    const affinity = { ...this.#visitors.affinityOf(visit, releases), instance: visit.instance };
    const response = await call(affinity);
    if (response !== undefined) this.#visitors.mark(visit, releases, affinity, response);
    return response;
  }

  /** The running releases of a site. */
  releasesOf(service: string): Promise<RunningRelease[]> {
    return this.#lanes.runningReleases(service, "request");
  }

  busyClients(): BusyClient[] {
    return this.#lanes.busy();
  }

  close(): Promise<void> {
    this.#failures.flush();
    return this.#lanes.close();
  }

  async #answerVisitor(asked: SiteRequest, visit: Visit, isSocket: boolean): Promise<Response | undefined> {
    const kind = isSocket || bodyLength(asked.request) > INLINE_BODY_BYTES_MAX ? "stream" : "request";
    const before = await this.#lanes.runningReleases(asked.service, kind);
    const affinity = { ...this.#visitors.affinityOf(visit, before), instance: visit.instance };
    if (isSocket) return await this.#openSocket({ ...asked, affinity });
    const response = await this.#request({ ...asked, affinity });
    const { picked } = affinity;
    // The release that has answered may have started after the listing.
    const isListed = before.some(({ key, state }) => key === picked?.key && state !== "unknown");
    const releases = isListed ? before : await this.#lanes.runningReleases(asked.service, kind);
    this.#visitors.mark(visit, releases, affinity, response);
    if (visit.kind !== "asset") rememberInstance(asked, affinity, response);
    if (picked === undefined || !lacksAsset(visit, response)) return response;
    const site: SearchedSite = {
      releases: () => this.#lanes.runningReleases(asked.service, kind),
      request: (affinity) => this.#requestAsset({ ...asked, affinity }),
      signal: asked.signal,
    };
    const found = await findAsset(site, visit, picked);
    if (found !== undefined) await response.body?.cancel();
    return found ?? response;
  }

  async #request(asked: SiteRequest): Promise<Response> {
    const { request } = asked;
    const head = asked.compresses ? withProgramTags(asked.head, request.headers) : asked.head;
    const length = bodyLength(request);
    const isGet = length === 0 && (head.method === "GET" || head.method === "HEAD");
    const protocol = tunnelledProtocol(request);
    if (length > INLINE_BODY_BYTES_MAX) {
      if (protocol === undefined) return await this.#upload(asked, head);
      return this.#refuse(asked, "Upgrade cannot pass: the request's body is too long, or has no length");
    }
    const body = isGet ? NO_BODY : await this.#bodies.during(request.bytes(), length);
    if (body === undefined) return incompleteBody(asked);
    if (protocol !== undefined) {
      const upgraded = await this.#openTunnel(asked, asUpgrade(head, protocol), body);
      return upgraded instanceof Response ? upgraded : this.#refuse(asked, `Upgrade cannot pass: ${upgraded}`);
    }
    const args = isGet ? [head] : [head, body];
    const call = this.#callOf<ResponsePart>(asked, isGet ? PROXY_METHODS.get : PROXY_METHODS.request, "request");
    const first = await call.begin(args).catch((error: CellError) => {
      // A GET was retried on the other instances, so this error means that none is available.
      throw isGet && error.code !== "DATA_LOSS" ? notStarted(error) : error;
    });
    return await this.#respond(asked, first, call);
  }

  /** Asks another release for an asset. Failures are only logged, so that a failing canary does not replace a 404. */
  async #requestAsset(asked: SiteRequest): Promise<Response | undefined> {
    const late = new AbortController();
    const signal = AbortSignal.any([asked.signal, late.signal]);
    const asking = this.#request({ ...asked, signal })
      .catch((error: unknown) => void (signal.aborted || this.#logFailure(asked, error)));
    const response = await answerWithin(asking, OTHER_RELEASE_MS_MAX, () => void late.abort());
    asked.server.timeout(asked.request, IDLE_SECONDS);
    return response;
  }

  async #upload(asked: SiteRequest, head: RequestHead): Promise<Response> {
    const upload = new RequestUpload(asked.request.body ?? new Blob().stream(), IDLE_SECONDS * SECOND, this.#bodies);
    const call = this.#callOf<ResponsePart>(asked, PROXY_METHODS.upload, "stream");
    try {
      const response = await this.#respond(asked, await call.beginWith(head, upload), call);
      // The runtime does not tell the version of HTTP, and speaks HTTP/2 only over TLS.
      const isEarly = call.isFinished && !upload.isComplete && asked.request.url.startsWith("https:");
      return isEarly ? await afterUpload(response, upload) : response;
    } catch (error) {
      if (upload.failure === undefined) throw error;
      return incompleteBody(asked);
    }
  }

  async #openSocket(asked: SiteRequest): Promise<Response | undefined> {
    const { request, server, head } = asked;
    if (!request.headers.has("sec-websocket-key")) return statusResponse(400);
    const call: ProxyCall<SocketPart> = this.#callOf(asked, PROXY_METHODS.webSocket, "stream");
    const socket = new ProxiedSocket(call, (error) => this.#logFailure(asked, error));
    const response = (await call.beginWith({ ...head, headers: [...head.headers, ...PINGS_HEADER] }, socket))?.response;
    if (response?.head?.status !== UPGRADED) return await this.#respond(asked, response, refusalIn(call));
    socket.client.takesPings = passesPings(response.head);
    let isUpgraded = false;
    try {
      if (this.options.stopping.aborted) return causedBy(statusResponse(503, RETRY_AFTER), "the gateway is stopping");
      const headers = upgradeHeaders(asked, response.head);
      // Remove the client's list of WebSocket subprotocols. Otherwise the runtime would accept the first of them if the
      // service has chosen none.
      request.headers.delete("sec-websocket-protocol");
      isUpgraded = server.upgrade(request, { data: socket.client, headers });
      if (!isUpgraded) return statusResponse(400, { "Sec-WebSocket-Version": "13" });
    } finally {
      if (!isUpgraded) {
        call.cancel();
        server.timeout(request, IDLE_SECONDS);
      }
    }
    if (socket.client.closure === undefined) this.#sockets.add(socket);
    socket.client.closed.addEventListener("abort", () => this.#sockets.delete(socket));
    return undefined;
  }

  /** Passes on an upgrade to another protocol than WebSocket. Resolves to a reason if it cannot pass. */
  async #openTunnel(asked: SiteRequest, head: RequestHead, body: Uint8Array): Promise<Response | string> {
    const client = asked.client ?? holdClient(asked.request, asked.server, body.length);
    if (typeof client === "string") return client;
    using _ = client;
    const tunnel = new ProxiedTunnel(body, asked.signal, (error) => this.#logFailure(asked, error));
    const call = this.#callOf<SocketPart>({ ...asked, signal: tunnel.signal }, PROXY_METHODS.webSocket, "stream");
    try {
      const response = (await call.beginWith(head, tunnel))?.response;
      if (response === undefined) return "only a program can switch to another protocol than WebSocket";
      if (response.head?.status !== UPGRADED) return await this.#respond(asked, response, refusalIn(call));
      if (this.options.stopping.aborted) throw notStarted(new CellError("UNAVAILABLE", "the gateway is stopping"));
      const protocol = headerOf(response.head.headers, "upgrade") ?? "";
      if (!isTunnelled(protocol)) {
        throw new CellError("UNAVAILABLE", "the program has switched to a protocol that carries HTTP");
      }
      const headers = upgradeHeaders(asked, response.head);
      headers.set("upgrade", protocol);
      void tunnel.run(call, client.take(), headers, asked.revoked).then(() => this.#sockets.delete(tunnel));
      this.#sockets.add(tunnel);
      // The listener counts and logs this response. It reaches no client.
      return new Response(null, { status: UPGRADED, headers: { Connection: "close" } });
    } catch (error) {
      call.cancel();
      throw error;
    }
  }

  /** Creates the call for a request. From now on the service may take as long as the client stays connected. */
  #callOf<Item>(asked: SiteRequest, method: string, kind: LaneKind): ProxyCall<Item> {
    const { request, server, service, head, signal } = asked;
    const lane = this.#lanes.take(service, kind);
    const { trace, span } = traceOf(request.headers, service, method, this.options.tracer);
    const options: RemoteCallOptions = trace === undefined ? { signal } : { signal, trace };
    const recorded = this.options.recorder.ofSite(request, service, head.target, options);
    if (asked.affinity !== undefined) options.affinity = asked.affinity;
    server.timeout(request, 0);
    return new ProxyCall(lane.client, method, options, (code, message) => {
      this.#lanes.release(lane);
      span?.end(code);
      recorded?.end(code, message);
    });
  }

  async #respond(asked: SiteRequest, first: ResponsePart | undefined, source: ResponseSource): Promise<Response> {
    const { request, server, signal } = asked;
    try {
      const response = await this.#responses.of(first, source, {
        isHead: request.method === "HEAD",
        compressFor: asked.compresses ? request.headers : undefined,
        onWait: (isForClient) => server.timeout(request, isForClient ? IDLE_SECONDS : 0),
        onBroken: (error) => signal.aborted || this.#logFailure(asked, error),
      });
      server.timeout(request, IDLE_SECONDS);
      // The runtime neither reads nor cancels the body of a response whose client has left.
      if (signal.aborted) source.cancel();
      return response;
    } catch (error) {
      source.cancel();
      throw error;
    }
  }

  /** Refuses a request that would arrive without one of its parts. The program would answer another question. */
  #refuse({ request, service }: SiteRequest, why: string): Response {
    this.#failures.add(request, service, why);
    return statusResponse(400, { Connection: "close" }, why);
  }

  /** Logs a failure that leads to no 5xx. */
  #logFailure({ request, service }: SiteRequest, error: unknown): void {
    this.#failures.add(request, service, toCellError(error).message);
  }
}

/** The rest of the response to an upgrade that a service has refused. */
function refusalIn(call: ProxyCall<SocketPart>): ResponseSource {
  return { next: async () => (await call.next())?.response, finish: () => call.finish(), cancel: () => call.cancel() };
}

/** The headers of a 101, which does not pass `HttpProxy.finish`. */
function upgradeHeaders(asked: SiteRequest, head: ResponseHead): Headers {
  const headers = headersOf(head);
  for (const name of ["sec-websocket-accept", "sec-websocket-extensions", "content-length"]) headers.delete(name);
  headers.set(REQUEST_ID_HEADER, requestIdOf(asked.request));
  rememberInstance(asked, asked.affinity, { headers });
  withSiteHeaders({ status: UPGRADED, headers }, asked.site.settings);
  return headers;
}

function incompleteBody({ request, server }: SiteRequest): Response {
  server.timeout(request, 1);
  return statusResponse(408, { Connection: "close" });
}

function failureResponse(error: CellError, page: Uint8Array | undefined): Response {
  if (error.code === "PERMISSION_DENIED") return statusResponse(403);
  if (error.code === "INVALID_ARGUMENT") return statusResponse(400);
  const plain = certainlyNotStarted(error) ? statusResponse(503, RETRY_AFTER) : statusResponse(502);
  if (page === undefined) return plain;
  plain.headers.set("Content-Type", "text/html; charset=utf-8");
  return errorPage(page, { status: plain.status, headers: plain.headers });
}
