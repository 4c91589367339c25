/**
 * Keeps a browser on one release while a site has a canary, because a page refers to scripts and styles that only its
 * own release has. At a visitor's first page, the gateway stores a number (the visitor's "lot") in a cookie, and that
 * number selects the release. Other clients are split by request.
 */
import type { KeptCanary } from "../../rpc/routing/mod.ts";

const LOTS = 10_000;
/**
 * The step between the numbers ("lots") that assign successive visitors to a release. The golden ratio spreads them
 * evenly, so that a canary gets its share even of a few visitors.
 */
const LOT_STEP = 6_181;
const PREVIOUS_RELEASE_LOT = 0;
const CANARY_LOT = (LOTS - 1) / LOTS;

/**
 * Selects the release that serves a browser's request during a canary. For `lot`, a number from 0 to 1, see
 * `RemoteCallOptions.trialLot`.
 */
export interface Visit {
  readonly lot: number;
  /** Whether the request asks for a page during a canary. */
  readonly isPage?: boolean;
  /** For a script, a style or an image: a value of `lot` that selects the other release, which is tried after a 404. */
  readonly otherLot?: number;
  /** The `Set-Cookie` header that keeps a new visitor on the selected release. */
  readonly setCookie?: string;
}

/** Assigns each browser to a site's canary or to its previous release, and remembers the choice in a cookie. */
export class CanaryCookies {
  #lastLot = Math.floor(Math.random() * LOTS);

  constructor(private readonly canaryOf: (service: string) => Pick<KeptCanary, "release" | "share"> | undefined) {}

  /**
   * Selects the release for a request from its canary cookie, or assigns one to a new visitor. Returns undefined if the
   * request may go to any release.
   */
  visitOf(service: string, request: Request): Visit | undefined {
    const { headers } = request;
    const name = `cell-canary-${service}`;
    const cookie = readCookie(name, headers);
    const isPage = headers.get("accept")?.startsWith("text/html") === true;
    const isAsset = !isPage && asksForAsset(request);
    const canary = isPage || isAsset || cookie !== undefined ? this.canaryOf(service) : undefined;
    // Keep following the cookie after the canary has ended, because both releases still run during the roll-out.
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

/**
 * Parses the canary cookie: the number that selects the visitor's release, and the canary for which it was assigned.
 * Each new canary assigns visitors afresh.
 */
function readCookie(name: string, headers: Headers): { release: number; lot: number } | undefined {
  const cookies = headers.get("cookie");
  if (!cookies?.includes(name)) return undefined;
  const found = new RegExp(`(?:^|;) *${name}=(\\d{1,9})-(\\d{1,4})(?:;|$)`).exec(cookies);
  return found === null ? undefined : { release: Number(found[1]), lot: Number(found[2]) / LOTS };
}
