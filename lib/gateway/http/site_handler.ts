import { HTTP_REQUEST_BYTES_MAX, type HttpRequestStamp } from "../../net/wire/mod.ts";
import type { ReleaseAffinity } from "../../rpc/routing/mod.ts";
import { type RequestHead, withAddressChecked, withProof } from "../../service/proxy_protocol/mod.ts";
import { assertListAdmits, type Gate, type Grant, withoutToken } from "../access/mod.ts";
import type { Gateway } from "../context/mod.ts";
import { errorResponse, HttpError } from "../http_mapping/mod.ts";
import {
  type HttpProxy,
  makePrivate,
  redirectResponse,
  rememberInstance,
  type Site,
  type SiteDirectory,
  type SiteRequest,
  visitOf,
} from "../proxy/mod.ts";
import type { ClientSocket } from "../websocket/mod.ts";
import type { CallHandler, CallRequest } from "./call_handler.ts";
import { allowOrigin, lockedPreflightResponse, preflightResponse } from "./cors.ts";
import { decodedSegment, type RequestTarget } from "./request_target.ts";
import { SitePasswords } from "./site_password.ts";

/**
 * Answers the requests for a service with `[cell.http]`. A path below the prefix in its `methods` setting calls a typed
 * method. Other requests go through the reverse proxy.
 */
export class SiteHandler {
  readonly #passwords: SitePasswords;

  constructor(
    private readonly view: Gateway["view"],
    private readonly gate: Gate,
    private readonly calls: CallHandler,
    private readonly proxy: HttpProxy,
    private readonly sites?: SiteDirectory,
  ) {
    this.#passwords = new SitePasswords(proxy);
  }

  /** Whether `allow_from` lets a request in. Ask before `answer` and `redirect`. */
  admits(request: Request, server: Bun.Server<ClientSocket>, site: Site, isPublished: boolean): boolean {
    if (site.visitors === undefined || !this.#isVisitor(isPublished)) return true;
    return this.proxy.admits(site, this.proxy.headOf(request, server, "/"));
  }

  /** Answers a request for a site. Resolves to undefined after a WebSocket upgrade. Throws the error to answer with. */
  answer(
    request: Request,
    server: Bun.Server<ClientSocket>,
    site: Site,
    isPublished: boolean,
    target: RequestTarget,
  ): Promise<Response | undefined> {
    const { service } = site;
    const grant = this.gate.admitToSite(request, server, service, isPublished);
    const head = this.proxy.headOf(request, server, target.text);
    const asked = { request, server, service, site, head, signal: request.signal };
    if (this.#isVisitor(isPublished)) return this.#answerVisitor(asked, site, target, grant);
    // The token has taken the Authorization header, and stands for the password and the address.
    const own = site.hasPassword || site.visitors ? withProof(withoutToken(head), "trusted") : withoutToken(head);
    const signal = AbortSignal.any([request.signal, grant.revoked]);
    return this.#forward({ ...asked, head: own, signal, revoked: grant.revoked }, site, target, grant);
  }

  /** Like `answer`, for a published host at a public listener. `HttpProxy.admits` has accepted `head`. Never throws. */
  answerPublic(
    request: Request,
    server: Bun.Server<ClientSocket>,
    site: Site,
    target: RequestTarget,
    head: RequestHead,
  ): Promise<Response | undefined> {
    const { service } = site;
    const asked = { request, server, service, site, head, signal: request.signal, compresses: true };
    return this.#answerVisitor(asked, site, target, this.gate.admitToSite(request, server, service, true));
  }

  /** Answers a request for a name in `redirect_from`. */
  redirect(request: Request, server: Bun.Server<ClientSocket>, host: string, { text }: RequestTarget): Response {
    return redirectResponse(this.proxy.headOf(request, server, text), request.headers.get("host") ?? "", host);
  }

  /** Whether the site's guards apply. They do not apply to a request that needs a gateway token. */
  #isVisitor(isPublished: boolean): boolean {
    return isPublished || !this.gate.guardsSites;
  }

  #answerVisitor(asked: SiteRequest, site: Site, target: RequestTarget, grant: Grant): Promise<Response | undefined> {
    if (site.visitors === undefined) return this.#askPassword(asked, site, target, grant);
    return this.#askPassword({ ...asked, head: withAddressChecked(asked.head) }, site, target, grant).then(
      (response) => {
        // A cache in front of the gateway would give a public response to everybody.
        if (response !== undefined) makePrivate(response.headers);
        return response;
      },
    );
  }

  #askPassword(asked: SiteRequest, site: Site, target: RequestTarget, grant: Grant): Promise<Response | undefined> {
    if (!site.hasPassword) return this.#forward(asked, site, target, grant);
    const isTyped = methodIn(target.path, site.methods) !== undefined;
    // A preflight never has a password. Its answer is the same for any name of a method.
    const origin = isTyped && asked.request.method === "OPTIONS" ? this.gate.listedOrigin(asked.request) : undefined;
    const preflight = origin === undefined
      ? lockedPreflightResponse(asked.request, site.settings)
      : preflightResponse(asked.request, origin);
    if (preflight !== undefined) return Promise.resolve(preflight);
    const isOpen = (): boolean => this.sites?.isOpen(site) ?? false;
    return this.#passwords.answer(
      { ...asked, isOpen },
      isTyped,
      (head) => this.#forward({ ...asked, head }, site, target, grant),
    );
  }

  #forward(
    asked: SiteRequest,
    site: Site,
    { path, query }: RequestTarget,
    grant: Grant,
  ): Promise<Response | undefined> {
    const { request, server, service, head } = asked;
    const method = methodIn(path, site.methods);
    if (method !== undefined) {
      return this.#call({ request, server, grant, service, method, query }, head, site.path).catch(errorResponse);
    }
    if (grant.caller === undefined) return this.proxy.answer(asked);
    return assertListAdmits(grant.caller, service, this.view).then(() => this.proxy.answer(asked));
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
      if (response !== undefined) rememberInstance(asked, affinity, response);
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
