import { holdsWithin, MS, SECOND } from "../../base/mod.ts";
import type { NodeRelease, ReleaseAffinity, RunningRelease } from "../../rpc/routing/mod.ts";
import { looksHashed } from "../../service/assets/mod.ts";
import type { Visit } from "./visit.ts";
import { mayReplace, onSearchedNodes, otherReleases, SEARCHED_NODES_MAX } from "./visitor_router.ts";

/** How long the search for a hashed asset goes on while a listed release cannot be reached. A busy rollback takes 3 s. */
const SEARCH_MS_MAX = 6 * SECOND;
const RETRY_MS = 500 * MS;
/** The most requests of one search, with its retries. Any client can cause them. */
export const REQUESTS_MAX: number = 8 * SEARCHED_NODES_MAX;
/** A search begins no request after this time. It asks the releases in turn, and each may be slow. */
const LAST_REQUEST_MS = 20 * SECOND;

/** The site in which an asset is searched. */
export interface SearchedSite {
  releases(): Promise<RunningRelease[]>;
  /** Repeats the visitor's request. Undefined if it has failed. */
  request(affinity: ReleaseAffinity): Promise<Response | undefined>;
  readonly signal?: AbortSignal;
}

/**
 * Asks other releases for an asset that `lacking` does not have. A request for a release that is ending or not yet
 * connected goes to another one, whose 404 proves nothing. The search then lists the releases again.
 */
export async function findAsset(site: SearchedSite, visit: Visit, lacking: NodeRelease): Promise<Response | undefined> {
  const asked = new Set<string>();
  const unasked = async (): Promise<RunningRelease[]> => {
    const releases = await site.releases();
    const unknown = looksHashed(visit.path) ? releases.filter(({ state }) => state === "unknown") : [];
    const candidates = onSearchedNodes([...otherReleases(visit, releases, lacking), ...unknown]);
    return candidates.filter(({ key }) => !asked.has(key));
  };
  let found: Response | undefined;
  let requests = 0;
  const endMs = performance.now() + LAST_REQUEST_MS;

  async function isOver(): Promise<boolean> {
    for (const release of await unasked()) {
      if (++requests > REQUESTS_MAX || performance.now() >= endMs) return true;
      const affinity: ReleaseAffinity = { keys: [release.key] };
      const response = await site.request(affinity);
      const isReached = affinity.picked?.key === release.key && response !== undefined && response.status !== 503;
      if (isReached) asked.add(release.key);
      if (isReached && mayReplace(visit, release, response)) {
        found = response;
        return true;
      }
      await response?.body?.cancel();
    }
    return (await unasked()).length === 0;
  }

  await holdsWithin(looksHashed(visit.path) ? SEARCH_MS_MAX : 0, isOver, { intervalMs: RETRY_MS, signal: site.signal });
  return found;
}
