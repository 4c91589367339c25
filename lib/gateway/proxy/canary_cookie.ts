/** The cookie that keeps a browser on one release while two overlap, and its effect on caches. */

/** The number of different lots in a cookie. */
export const LOTS = 10_000;
/** The headers with which a site overrides `Cache-Control` for a cache in front of the gateway. */
const SHARED_CACHE_HEADERS = [
  "cdn-cache-control",
  "cloudflare-cdn-cache-control",
  "surrogate-control",
  "x-accel-expires",
];

/** The content of the cookie. */
export interface CanaryCookie {
  /** Identifies the releases that overlapped when the cookie was set. Each new overlap assigns visitors afresh. */
  readonly overlap: number;
  /** See `ReleaseAffinity.lot`. */
  readonly lot: number;
  /** The `SiteAdvice.tag` of the visitor's release. */
  readonly tag: string;
}

/** Returns a request's cookie for a service; undefined if it is missing or malformed. */
export function readCookie(service: string, headers: Headers): CanaryCookie | undefined {
  const name = nameOf(service);
  const cookies = headers.get("cookie");
  if (!cookies?.includes(name)) return undefined;
  const found = new RegExp(`(?:^|;) *${name}=(\\d{1,9})-(\\d{1,4})-(\\w{1,32})(?:;|$)`).exec(cookies);
  return found === null ? undefined : { overlap: Number(found[1]), lot: Number(found[2]) / LOTS, tag: found[3]! };
}

/** Adds the cookie to a response, and keeps the response out of shared caches. */
export function setCookie(service: string, { overlap, lot, tag }: CanaryCookie, headers: Headers): void {
  const value = `${overlap}-${Math.round(lot * LOTS)}-${tag}`;
  headers.append("set-cookie", `${nameOf(service)}=${value}; Path=/; HttpOnly; SameSite=Lax`);
  makePrivate(headers);
}

/** Keeps a response out of shared caches, which would give one visitor's response to all. */
export function makePrivate(headers: Headers): void {
  const kept = (headers.get("cache-control") ?? "").split(",").map((directive) => directive.trim())
    .filter((directive) => !/^(?:public|private|s-maxage=.*|)$/i.test(directive));
  headers.set("cache-control", ["private", ...kept].join(", "));
  for (const name of SHARED_CACHE_HEADERS) headers.delete(name);
}

/** Whether a response lets caches answer with it for some time. */
export function isCached(headers: Headers): boolean {
  return /(?:max-age|s-maxage)=0*[1-9]/i.test(headers.get("cache-control") ?? "") ||
    Date.parse(headers.get("expires") ?? "") > Date.now() || SHARED_CACHE_HEADERS.some((name) => headers.has(name));
}

function nameOf(service: string): string {
  return `cell-canary-${service}`;
}
