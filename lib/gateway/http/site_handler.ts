import { HTTP_REQUEST_BYTES_MAX, type HttpRequestStamp } from "../../net/wire/mod.ts";
import type { ReleaseAffinity } from "../../rpc/routing/mod.ts";
import type { HttpSite } from "../../service/agent_api/mod.ts";
import type { RequestHead } from "../../service/proxy_protocol/mod.ts";
import { assertListAdmits, type Gate, withoutToken } from "../access/mod.ts";
import type { Gateway } from "../context/mod.ts";
import { errorResponse, HttpError } from "../http_mapping/mod.ts";
import { type HttpProxy, rememberInstance, visitOf } from "../proxy/mod.ts";
import type { ClientSocket } from "../websocket/mod.ts";
import type { CallHandler, CallRequest } from "./call_handler.ts";
import { allowOrigin, preflightResponse } from "./cors.ts";
import { decodedSegment, type RequestTarget } from "./request_target.ts";

/**
 * Answers the requests for a service with `[cell.http]`. A path below the prefix in its `methods` setting calls a typed
 * method. Other requests go through the reverse proxy.
 */
export class SiteHandler {
  constructor(
    private readonly view: Gateway["view"],
    private readonly gate: Gate,
    private readonly calls: CallHandler,
    private readonly proxy: HttpProxy,
  ) {}

  /** Answers a request for a site. Resolves to undefined after a WebSocket upgrade. Throws the error to answer with. */
  answer(
    request: Request,
    server: Bun.Server<ClientSocket>,
    { service, methods, path: sitePath }: HttpSite,
    isPublished: boolean,
    { path, query, text }: RequestTarget,
  ): Promise<Response | undefined> {
    const grant = this.gate.admitToSite(request, server, service, isPublished);
    const hasToken = !isPublished && this.gate.needsToken;
    const forwarded = this.proxy.headOf(request, server, text);
    const head = hasToken ? withoutToken(forwarded) : forwarded;
    const method = methodIn(path, methods);
    if (method !== undefined) return this.#call({ request, server, grant, service, method, query }, head, sitePath);
    const signal = hasToken ? AbortSignal.any([request.signal, grant.revoked]) : request.signal;
    const answer = (): Promise<Response | undefined> =>
      this.proxy.answer({ request, server, service, sitePath, head, signal });
    return grant.caller === undefined ? answer() : assertListAdmits(grant.caller, service, this.view).then(answer);
  }

  /** Like `answer`, for a published host at a public listener. `head` is from `HttpProxy.headOf`. Never throws. */
  answerPublic(
    request: Request,
    server: Bun.Server<ClientSocket>,
    { service, methods, path: sitePath }: HttpSite,
    { path, query }: RequestTarget,
    head: RequestHead,
  ): Promise<Response | undefined> {
    const method = methodIn(path, methods);
    if (method === undefined) {
      return this.proxy.answer({ request, server, service, sitePath, head, signal: request.signal, compresses: true });
    }
    const grant = this.gate.admitToSite(request, server, service, true);
    return this.#call({ request, server, grant, service, method, query }, head, sitePath).catch(errorResponse);
  }

  /** Calls a site's typed method. The pages in `[gateway] origins` may call it, as at the gateway's own names. */
  async #call(asked: CallRequest, head: RequestHead, sitePath: string): Promise<Response | undefined> {
    const { request } = asked;
    const origin = this.gate.listedOrigin(request);
    if (origin !== undefined && request.method === "OPTIONS") return preflightResponse(request, origin);
    this.gate.assertOwnPage(request);
    const http = stampOf(head);
    const call = async (affinity: ReleaseAffinity = {}): Promise<Response | undefined> => {
      const response = await this.calls.answer({ ...asked, http, affinity }).catch(errorResponse);
      if (response !== undefined) rememberInstance(asked.service, affinity, response);
      return response;
    };
    const visit = visitOf(asked.service, sitePath, request, head.target);
    const response = await (visit === undefined ? call() : this.proxy.withRelease(visit, call));
    return origin === undefined || response === undefined ? response : allowOrigin(response, origin);
  }
}

/** The method that a path below the prefix names; undefined for any other path. */
function methodIn(path: string, prefix: string | null): string | undefined {
  if (prefix === null || !path.startsWith(prefix)) return undefined;
  const [, name] = /^\/([^/]+)\/?$/.exec(prefix === "/" ? path : path.slice(prefix.length)) ?? [];
  return name && decodedSegment(name);
}

/** Encodes a request for `context().request`, without the query, which holds the arguments. */
function stampOf({ method, target, headers, address }: RequestHead): Uint8Array {
  const stamp: HttpRequestStamp = { method, path: target.split("?")[0]!, headers, address };
  const bytes = Buffer.from(JSON.stringify(stamp));
  if (bytes.length <= HTTP_REQUEST_BYTES_MAX) return bytes;
  throw new HttpError(431, "INVALID_ARGUMENT", `the headers of a call may have ${HTTP_REQUEST_BYTES_MAX} bytes`);
}
