import { hashText } from "../../base/mod.ts";
import type { NodeRelease, ReleaseAffinity, RunningRelease } from "../../rpc/routing/mod.ts";
import { looksHashed, mayBeHashed } from "../../service/assets/mod.ts";
import { isCached, LOTS, makePrivate, setCookie } from "./canary_cookie.ts";
import type { Visit } from "./visit.ts";

/**
 * The step between the lots of successive visitors. The golden ratio spreads them evenly, so that a canary gets its
 * share even of a few visitors.
 */
const LOT_STEP = 6_181;
const PREVIOUS_RELEASE_LOT = 0;
/** The tag of all instances that report none. Only the lot tells their releases apart. */
const NO_TAG = "0";
/**
 * The most nodes on which an asset is searched. Any client can cause these requests. The limit does not count releases,
 * because each node has two during a roll-out. After a rollback only one node has the canary's assets, and the gateway
 * does not know which.
 */
export const SEARCHED_NODES_MAX = 10;

/** The part of a response that the router reads. */
type Answer = Pick<Response, "status" | "headers">;

/** Keeps each browser on one release of a site while two overlap. */
export class VisitorRouter {
  #lastLot = Math.floor(Math.random() * LOTS);
  /** For each site, the tag of the last release that answered alone. Its visitors have no cookie for the overlap. */
  readonly #previous = new Map<string, string>();

  /** Chooses the releases for a request. */
  affinityOf(visit: Visit, releases: readonly RunningRelease[]): ReleaseAffinity {
    const { service, kind, cookie, isFromOwnPage } = visit;
    const overlap = overlapOf(releases);
    if (overlap === undefined) return kind === "page" ? { lot: this.#drawLot() } : {};
    if (cookie?.overlap === overlap) return { lot: cookie.lot, keys: keysOf(cookie.tag, releases) };
    if (kind === "page" || (kind === "call" && !isFromOwnPage)) return { lot: this.#drawLot() };
    // The browser has loaded its page before this overlap began.
    const keys = keysOf(this.#previous.get(service), releases) ?? keysOf(cookie?.tag, releases);
    return { lot: PREVIOUS_RELEASE_LOT, keys };
  }

  /** Records which release has answered: during an overlap in the response's cookie, and otherwise here. */
  mark(visit: Visit, releases: readonly RunningRelease[], { lot, picked }: ReleaseAffinity, answer: Answer): void {
    if (picked === undefined) return;
    const { service, kind, cookie, isFromOwnPage } = visit;
    const { headers } = answer;
    const tag = tagOf(picked);
    const overlap = overlapOf(releases);
    if (overlap === undefined) return void this.#previous.set(service, tag);
    const isPage = kind === "page" && (isHtml(answer) || answer.status === 304);
    if (lot === undefined || kind === "asset" || (kind === "call" && isFromOwnPage)) return;
    if (isCached(headers) && (!isPage || isImmutable(answer))) return;
    const isSet = cookie?.overlap === overlap && cookie.tag === tag;
    if (!isSet) setCookie(service, { overlap, lot, tag }, headers);
    else if (kind === "page") makePrivate(headers);
  }

  #drawLot(): number {
    this.#lastLot = (this.#lastLot + LOT_STEP) % LOTS;
    return this.#lastLot / LOTS;
  }
}

/** Whether a release lacks the asset that was asked for. Many programs answer an unknown path with their page. */
export function lacksAsset({ kind, path }: Visit, answer: Answer): boolean {
  return kind === "asset" && (answer.status === 404 || (answer.status === 200 && isHtml(answer) && looksHashed(path)));
}

/**
 * Returns the releases to ask for an asset that `asked` lacks: one of each other release, and then the other nodes,
 * which may keep the static files of a release that this node never ran.
 */
export function otherReleases(visit: Visit, releases: readonly RunningRelease[], asked: NodeRelease): RunningRelease[] {
  const others = releases.filter(({ key }) => key !== asked.key);
  const onTrial = others.filter(({ state }) => state === "on trial").slice(0, 1);
  if (!mayBeHashed(visit.path)) return onTrial;
  const different = others.filter(({ site }) => site === undefined || site.tag !== asked.site?.tag);
  const oneOfEach = Map.groupBy(different, tagOf).values().map(([first]) => first!);
  const withFiles = others.filter(({ site }) => site?.hasStaticFiles);
  return onSearchedNodes([...onTrial, ...oneOfEach, ...withFiles]);
}

/** Keeps the releases of the first `SEARCHED_NODES_MAX` nodes, each once. */
export function onSearchedNodes(releases: readonly RunningRelease[]): RunningRelease[] {
  const nodeOf = ({ key }: RunningRelease): string => key.slice(0, key.lastIndexOf("/") + 1);
  const nodes = [...new Set(releases.map(nodeOf))].slice(0, SEARCHED_NODES_MAX);
  return [...new Set(releases)].filter((release) => nodes.includes(nodeOf(release)));
}

/**
 * Whether another release's answer may replace a 404. An earlier release gives only hashed assets, so that a deleted
 * file stays deleted. A release on trial gives any asset, because the browser may have its page from there.
 */
export function mayReplace(visit: Visit, release: RunningRelease, answer: Answer): boolean {
  if (answer.status >= 400 || isHtml(answer)) return false;
  return looksHashed(visit.path) || isImmutable(answer) || release.state === "on trial";
}

/** Returns a number that all gateways compute for the same overlapping releases; undefined if one release runs alone. */
function overlapOf(releases: readonly RunningRelease[]): number | undefined {
  const tags = new Set(releases.filter(({ state }) => state !== "superseded").map(tagOf));
  // An instance without a tag may run the same release, on a node that has not been upgraded yet.
  tags.delete(NO_TAG);
  if (tags.size < 2 && !releases.some(({ state }) => state === "on trial")) return undefined;
  return (hashText([...tags].sort().join()) >>> 0) % 1e9;
}

function keysOf(tag: string | undefined, releases: readonly RunningRelease[]): string[] | undefined {
  const current = releases.filter(({ state }) => state === "settled" || state === "on trial");
  const keys = current.filter((one) => tagOf(one) === tag).map(({ key }) => key);
  return keys.length > 0 ? keys : undefined;
}

function tagOf({ site }: NodeRelease): string {
  return site?.tag ?? NO_TAG;
}

function isHtml({ headers }: Answer): boolean {
  return /^text\/html\b/i.test(headers.get("content-type") ?? "");
}

function isImmutable({ headers }: Answer): boolean {
  return /\bimmutable\b/i.test(headers.get("cache-control") ?? "");
}
