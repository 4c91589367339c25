/**
 * Keeps a browser on one release while a site has a canary. A page names scripts and styles that only its own release has, so
 * the gateway draws a lot for each visitor at the first page, and stores it in a cookie. Other clients are split by request.
 */
import { home } from "../../host/home/mod.ts";
import { readKeptSpecies } from "../../service/mod.ts";

const COOKIE = "cell-canary";
/** The value is the canary's release number and the lot, so each canary draws other visitors. */
const COOKIE_PATTERN = new RegExp(`(?:^|;) *${COOKIE}=(\\d{1,9})-(0\\.\\d{4})(?:;|$)`);
const LOTS = 10_000;

/** The lot that chooses a visitor's release. */
export interface VisitorLot {
  /** See `RemoteCallOptions.trialLot`. */
  readonly lot: number;
  /** The `Set-Cookie` header for a lot that has just been drawn. */
  readonly setCookie?: string;
}

/** Returns the lot of a request's visitor; undefined without a canary, and for a client that is not a browser. */
export function visitorLot(service: string, headers: Headers): VisitorLot | undefined {
  const [, release, stored] = COOKIE_PATTERN.exec(headers.get("cookie") ?? "") ?? [];
  const isPage = headers.get("accept")?.startsWith("text/html") === true;
  if (!isPage && stored === undefined && !headers.has("sec-fetch-dest")) return undefined;
  const canary = readKeptSpecies(home(), service)?.canary;
  if (canary === undefined) return undefined;
  if (Number(release) === canary.release) return { lot: Number(stored) };
  // A page from before the canary gets its scripts and styles from the release before, by the lowest lot. Its `fetch`
  // calls are split like those of any client.
  if (!isPage) return headers.get("sec-fetch-dest") === "empty" ? undefined : { lot: 0 };
  const lot = Math.floor(Math.random() * LOTS) / LOTS;
  return { lot, setCookie: `${COOKIE}=${canary.release}-${lot.toFixed(4)}; Path=/; HttpOnly; SameSite=Lax` };
}
