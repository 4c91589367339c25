import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { hostedAuthorFile } from "../../host/home/mod.ts";
import { replaceFile, textIfReadable } from "../../host/sys/mod.ts";
import {
  type History,
  openReleasesOf,
  ownAuthor,
  type PublicKey,
  type PublishedRelease,
  releasesByService,
} from "../../registry/mod.ts";

/** Whether the open releases of an author, oldest first, include the deployed code. Undefined while that is unknown. */
export type HasCode = (releases: readonly PublishedRelease[]) => boolean | undefined;

/**
 * Returns the author whose service a deployed one is, among the trusted `histories`. Anybody can publish a name and vouch
 * for a host, so neither proves that. It is this machine's own author, or else the first one who is seen to have published
 * the deployed code. That is recorded, because another author can publish the same code later.
 */
export function authorOfService(
  service: string,
  histories: ReadonlyMap<PublicKey, History>,
  hasCode: HasCode,
): PublicKey | undefined {
  const releasesOf = (authority: PublicKey) => openReleasesOf(histories.get(authority)!, service);
  const authors = [...histories.keys()].filter((authority) => releasesOf(authority).length > 0);
  const own = ownAuthor()?.authority;
  if (own !== undefined && histories.has(own) && releasesByService(histories.get(own)!).has(service)) return own;
  const file = hostedAuthorFile(service);
  const recorded = textIfReadable(file);
  if (recorded !== undefined) return authors.find((authority) => authority === recorded);
  // A copy must not win because its package has arrived first.
  const [first, second] = authors.map((authority) => ({ authority, has: hasCode(releasesOf(authority)) }))
    .filter(({ has }) => has !== false);
  if (first?.has !== true || second !== undefined) return undefined;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  replaceFile(file, first.authority);
  return first.authority;
}
