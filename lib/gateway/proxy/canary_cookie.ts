/**
 * Keeps a browser on one release while a site has a canary. A page names scripts and styles that only its own release has, so
 * the gateway draws a lot for each visitor at the first page, and stores it in a cookie. Other clients are split by request.
 */
import type { KeptCanary } from "../../rpc/routing/mod.ts";

const LOTS = 10_000;
/** Steps of the golden ratio spread the lots evenly, so that the canary of a site with few visitors gets its share too. */
const LOT_STEP = 6_181;
const PREVIOUS_RELEASE_LOT = 0;
const CANARY_LOT = (LOTS - 1) / LOTS;

/** The release of a browser's request. See `RemoteCallOptions.trialLot`. */
export interface Visit {
  readonly lot: number;
  /** Whether the request asks for a page during a canary. */
  readonly isPage?: boolean;
  /** For a script, a style or an image: the lot of the other release, which is asked after a 404. */
  readonly otherLot?: number;
  /** The `Set-Cookie` header for a lot that has just been drawn. */
  readonly setCookie?: string;
}

/** Draws the visitors' lots, and reads them from their cookies. */
export class CanaryCookies {
  #lastLot = Math.floor(Math.random() * LOTS);

  constructor(private readonly canaryOf: (service: string) => Pick<KeptCanary, "release" | "share"> | undefined) {}

  /** Returns undefined for a request that may go to any release. */
  visitOf(service: string, request: Request): Visit | undefined {
    const { headers } = request;
    const name = `cell-canary-${service}`;
    const cookie = readCookie(name, headers);
    const isPage = headers.get("accept")?.startsWith("text/html") === true;
    const isAsset = !isPage && asksForAsset(request);
    const canary = isPage || isAsset || cookie !== undefined ? this.canaryOf(service) : undefined;
    // Both releases still run during the roll-out that follows a canary.
    if (canary === undefined) return cookie && { lot: cookie.lot };
    const stored = cookie?.release === canary.release ? cookie.lot : undefined;
    if (isAsset) {
      // A browser without the cookie has most likely loaded its page before the canary began.
      const lot = stored ?? PREVIOUS_RELEASE_LOT;
      return { lot, isPage, otherLot: lot + canary.share < 1 ? CANARY_LOT : PREVIOUS_RELEASE_LOT };
    }
    if (stored !== undefined) return { lot: stored, isPage };
    if (!isPage) return undefined;
    this.#lastLot = (this.#lastLot + LOT_STEP) % LOTS;
    return {
      lot: this.#lastLot / LOTS,
      isPage,
      setCookie: `${name}=${canary.release}-${this.#lastLot}; Path=/; HttpOnly; SameSite=Lax`,
    };
  }
}

/** Sets the cookie of a page, and keeps the page out of shared caches, which would give one visitor's release to all. */
export function markPage({ setCookie }: Visit, headers: Headers): void {
  if (setCookie !== undefined) headers.append("set-cookie", setCookie);
  const kept = (headers.get("cache-control") ?? "").split(",").map((directive) => directive.trim())
    .filter((directive) => !/^(?:public|private|s-maxage=.*|)$/i.test(directive));
  headers.set("cache-control", ["private", ...kept].join(", "));
}

/** Whether a page loads a script, a style or an image. Browsers name the destination only over HTTPS. */
function asksForAsset({ method, headers, url }: Request): boolean {
  if (method !== "GET" || !headers.has("referer")) return false;
  const destination = headers.get("sec-fetch-dest");
  return destination === null ? /^[^?]*\.\w{2,5}(?:\?|$)/.test(url) : destination !== "empty";
}

/** The cookie has the canary's release number beside the lot, so that each canary draws other visitors. */
function readCookie(name: string, headers: Headers): { release: number; lot: number } | undefined {
  const cookies = headers.get("cookie");
  if (!cookies?.includes(name)) return undefined;
  const found = new RegExp(`(?:^|;) *${name}=(\\d{1,9})-(\\d{1,4})(?:;|$)`).exec(cookies);
  return found === null ? undefined : { release: Number(found[1]), lot: Number(found[2]) / LOTS };
}
