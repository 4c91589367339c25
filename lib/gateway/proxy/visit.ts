import { looksHashed } from "../../service/assets/mod.ts";
import { type CanaryCookie, readCookie } from "./canary_cookie.ts";
import { isBelow } from "./site_table.ts";
import { readInstance } from "./sticky_cookie.ts";

/** The facts of a request that decide which release should answer it. */
export interface Visit {
  readonly service: string;
  readonly path: string;
  /** An "asset" is a script, a style or an image. A "call" is any other request that a page makes. */
  readonly kind: "page" | "asset" | "call";
  readonly cookie: CanaryCookie | undefined;
  /** See `ReleaseAffinity.instance`. */
  readonly instance?: string | undefined;
  /** Whether a page of this same service has made the request. */
  readonly isFromOwnPage: boolean;
}

/**
 * Classifies a request for the site below `sitePath`. `target` is its path and query. Returns undefined for a client
 * that is no browser, unless it has a cookie of Cell or asks for a hashed asset.
 */
export function visitOf(service: string, sitePath: string, request: Request, target: string): Visit | undefined {
  const path = target.split("?", 1)[0]!;
  const cookie = readCookie(service, request.headers);
  const instance = readInstance(service, request.headers);
  const kind = kindOf(request, path) ?? (cookie ?? instance ? "call" : undefined);
  return kind && { service, path, kind, cookie, instance, isFromOwnPage: isFromSite(request.headers, sitePath) };
}

/** Browsers name the destination only over HTTPS and on localhost. */
function kindOf({ method, headers }: Request, path: string): Visit["kind"] | undefined {
  const isGet = method === "GET" || method === "HEAD";
  if (isGet && looksHashed(path)) return "asset";
  const destination = headers.get("sec-fetch-dest");
  if (destination === "document" || headers.get("accept")?.startsWith("text/html")) return "page";
  if (destination === null && !headers.has("referer")) return undefined;
  return isGet && (destination === null ? /\.\w{2,5}$/.test(path) : destination !== "empty") ? "asset" : "call";
}

function isFromSite(headers: Headers, sitePath: string): boolean {
  const [, host, path] = /^https?:\/\/([^/]+)([^?]*)/.exec(headers.get("referer") ?? "") ?? [];
  if (path === undefined) return sitePath === "/" && headers.get("sec-fetch-site") === "same-origin";
  return host === headers.get("host") && isBelow(path, sitePath);
}
