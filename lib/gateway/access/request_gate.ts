import { type CellError, orElse, withoutHeaders } from "../../base/mod.ts";
import type { RequestHead } from "../../service/proxy_protocol/mod.ts";
import { quoted, refusal } from "../http_mapping/mod.ts";
import { EMPTY_GRANT, type Grant, OPEN_GRANT } from "./request_permissions.ts";
import type { AllowedHosts } from "./allowed_hosts.ts";
import type { LocalServices } from "./local_services.ts";
import type { ProxyWarning } from "./proxy_warning.ts";
import type { TokenGrants } from "./token_grants.ts";

/**
 * The rights of a web page that sends no token, but whose origin the gateway's settings allow: it may call services,
 * but not read logs.
 */
const PAGE_GRANT: Grant = { ...OPEN_GRANT, observes: false, maySee: () => false };
/**
 * The rights of a request that follows a link on another site. It may not call services, but it may open the dashboard
 * or metrics, because that site cannot read the response.
 */
const LINK_GRANT: Grant = {
  ...OPEN_GRANT,
  mayCall: () => false,
  callLimit: "a page of another site may have made it. Use POST, or a token.",
};
/** The URL or the origin of a page of this machine, such as a development server or another service. */
const LOCAL_PAGE = /^https?:\/\/(?:(?:[\w.-]+\.)?localhost|127\.0\.0\.1|\[::1\])(?::\d+)?(?:\/|$)/;
/** Matches a browser's User-Agent, which always contains "Gecko". PowerShell and other programs send only "Mozilla". */
const BROWSER = /^Mozilla\/.*Gecko/;

/** The dependencies and options of `Gate`. */
export interface GateOptions {
  readonly hosts: Pick<AllowedHosts, "serviceIn">;
  readonly tokens: Pick<TokenGrants, "use">;
  readonly localServices: Pick<LocalServices, "grantOf">;
  readonly proxies: Pick<ProxyWarning, "onOpenRequest">;
  /** Origins of the pages that may call. */
  readonly origins: readonly string[];
  readonly needsToken: boolean;
  /** Whether the internal names of sites are open in spite of `needsToken`, as under `cell dev`. @default false */
  readonly opensSites?: boolean;
}

/** Decides which requests an HTTP listener answers. */
export class Gate {
  /** The grant for each site's visitors. It is shared, because stream limits count per grant. */
  readonly #visitorGrants = new Map<string, Grant>();

  constructor(private readonly options: GateOptions) {}

  get needsToken(): boolean {
    return this.options.needsToken;
  }

  /** Whether a site's internal names, such as `NAME.localhost`, need a token. */
  get guardsSites(): boolean {
    return this.needsToken && !this.options.opensSites;
  }

  /** The rights of a request. Throws UNAUTHENTICATED, PERMISSION_DENIED or RESOURCE_EXHAUSTED; see `errorResponse`. */
  admit(request: Request, server: Bun.Server<unknown>): Grant {
    const service = this.serviceInHost(request);
    const bySource = this.#grantOfSource(request);
    const token = tokenIn(request);
    // Apply a request's token even where none is required, so that a client behaves there as it will in
    // production.
    if (token !== undefined) return this.options.tokens.use(token);
    if (this.needsToken) throw tokenMissing("`cell dashboard` opens the dashboard.");
    const ofService = this.options.localServices.grantOf(request, server);
    if (ofService !== undefined) return bySource === LINK_GRANT ? { ...ofService, mayCall: () => false } : ofService;
    if (service === undefined) this.options.proxies.onOpenRequest(request);
    return bySource;
  }

  /**
   * The rights of a request for a service with `[cell.http]`; throws like `admit`. Everybody may use a host that the service
   * has published. `Authorization` belongs to the service, unless this address needs a token.
   */
  admitToSite(request: Request, server: Bun.Server<unknown>, service: string, isPublished: boolean): Grant {
    if (isPublished) return this.#visitorGrant(service);
    if (!this.guardsSites) {
      this.#assertLocalPage(request);
      // The gateway cannot identify every browser's process, and would refuse it.
      if (this.options.opensSites) return this.#visitorGrant(service);
      return this.options.localServices.grantOf(request, server) ?? this.#visitorGrant(service);
    }
    const token = tokenIn(request);
    if (token === undefined) throw tokenMissing(`To open ${service} to all, list a name in [cell.http] hosts.`);
    const grant = this.options.tokens.use(token);
    if (grant.mayCall(service)) return grant;
    throw refusal("PERMISSION_DENIED", `this request may not call ${quoted(service)}`);
  }

  /** Throws PERMISSION_DENIED if a page of another site may have made a request, for which a browser sends its cookies. */
  assertOwnPage(request: Request): void {
    const isOwn = orElse(() => this.#grantOfSource(request) !== LINK_GRANT, false);
    if (!isOwn) throw refusal("PERMISSION_DENIED", "a page of another site may have made this request");
  }

  /** The service that the Host names; undefined if it names the gateway. Throws PERMISSION_DENIED for an unknown Host. */
  serviceInHost({ headers }: Request): string | undefined {
    return this.options.hosts.serviceIn(headers.get("host"), this.needsToken);
  }

  /** The Origin of a request if it is listed: such a request gets the headers of CORS. */
  listedOrigin({ headers }: Request): string | undefined {
    const { origins } = this.options;
    const origin = origins.length === 0 ? null : headers.get("origin");
    return origin !== null && origins.includes(origin) ? origin : undefined;
  }

  /**
   * Throws for a request from a page on the internet, which could otherwise reach every service through the user's
   * browser. Links are allowed.
   */
  #assertLocalPage(request: Request): void {
    const { headers } = request;
    const site = headers.get("sec-fetch-site");
    // A form of a page with `Referrer-Policy: no-referrer` has the Origin "null".
    if (site === "same-origin" || LOCAL_PAGE.test(headers.get("origin") ?? headers.get("referer") ?? "")) return;
    if (this.#grantOfSource(request) !== LINK_GRANT || site !== null || !headers.has("referer")) return;
    throw refusal("PERMISSION_DENIED", "a page of another site made this request");
  }

  /**
   * Returns the rights of an anonymous visitor of a service's site. The visitor may call only that service, and gets
   * errors without details.
   */
  #visitorGrant(service: string): Grant {
    const grants = this.#visitorGrants;
    return grants.get(service) ??
      grants.set(service, { ...EMPTY_GRANT, mayCall: (name) => name === service }).get(service)!;
  }

  /**
   * Returns the rights of the page that made a request. Images, scripts and links have no Origin, so it then uses
   * Sec-Fetch-Site.
   */
  #grantOfSource(request: Request): Grant {
    const { headers } = request;
    const origin = headers.get("origin");
    if (origin === null) {
      const site = headers.get("sec-fetch-site");
      if (site === null && BROWSER.test(headers.get("user-agent") ?? "")) return this.#grantOfReferrer(headers);
      if (site !== "cross-site" && site !== "same-site") return OPEN_GRANT;
      if (request.method === "GET" && headers.get("sec-fetch-dest") === "document") return LINK_GRANT;
      throw refusal("PERMISSION_DENIED", "a page of another site made this request, and did not say its Origin");
    }
    if (origin.replace(/^https?:\/\//, "") === headers.get("host")?.toLowerCase()) return OPEN_GRANT;
    if (this.options.origins.includes(origin)) return PAGE_GRANT;
    throw refusal(
      "PERMISSION_DENIED",
      `pages of ${quoted(origin)} may not use this gateway. ` +
        "If they should, add the origin to origins in [gateway] of node.toml, or to --origins.",
    );
  }

  /**
   * Returns a request's rights from its Referer header, which a page can omit but not forge. This fallback is needed
   * because browsers send Sec-Fetch-Site only to https and the usual loopback names.
   */
  #grantOfReferrer(headers: Headers): Grant {
    const page = URL.parse(headers.get("referer") ?? "");
    if (page === null) return LINK_GRANT;
    if (page.host === headers.get("host")?.toLowerCase()) return OPEN_GRANT;
    return this.options.origins.includes(page.origin) ? PAGE_GRANT : LINK_GRANT;
  }
}

/**
 * Returns a request's token from a header, or from the query, since EventSource and WebSocket cannot set headers. Older
 * Consul clients call it `token`.
 */
function tokenIn({ headers, url }: Request): string | undefined {
  const [, bearer] = /^bearer\s+(\S+)/i.exec(headers.get("authorization") ?? "") ?? [];
  const inHeader = bearer ?? (headers.get("x-consul-token") || undefined);
  if (inHeader !== undefined || !url.includes("token=")) return inHeader;
  const { pathname, searchParams } = new URL(url, "http://localhost");
  const isConsul = /^\/v1\/(?:agent|catalog|health|status)\//.test(pathname);
  return searchParams.get("access_token") || (isConsul && searchParams.get("token")) || undefined;
}

/** Removes the gateway's token from a request's headers and query, so that the service does not see it. */
export function withoutToken(head: RequestHead): RequestHead {
  const headers = withoutHeaders(head.headers, (name) => name === "authorization" || name === "x-consul-token");
  const [, path, query] = /^([^?]*)\??(.*)$/.exec(head.target)!;
  const others = query!.split("&").filter((pair) => !new URLSearchParams(pair).has("access_token")).join("&");
  return { ...head, headers, target: others === "" ? path! : `${path}?${others}` };
}

function tokenMissing(advice: string): CellError {
  return refusal(
    "UNAUTHENTICATED",
    "this address needs a token: send `Authorization: Bearer TOKEN`. `cell gateway token create` makes one. " + advice,
  );
}
