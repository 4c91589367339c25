import { mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { hostedAuthorFile } from "../../host/home/mod.ts";
import { replaceFile, textIfReadable } from "../../host/sys/mod.ts";
import { type History, ownAuthor, type PublicKey, releasesByService } from "../../registry/mod.ts";

/**
 * Returns the author whose service a deployed one is, among the trusted `histories`. Anybody can publish a name and vouch
 * for a host, so neither proves that. It is this machine's own author, or else the first one who is seen to have published
 * the deployed package. That is recorded, because another author can publish the same package later.
 */
export function authorOfService(
  service: string,
  sha256: string,
  histories: ReadonlyMap<PublicKey, History>,
): PublicKey | undefined {
  const releasesOf = (authority: PublicKey) => releasesByService(histories.get(authority)!).get(service) ?? [];
  const authors = [...histories.keys()].filter((authority) => releasesOf(authority).length > 0);
  const own = ownAuthor()?.authority;
  if (own !== undefined && authors.includes(own)) return own;
  const file = hostedAuthorFile(service);
  const recorded = textIfReadable(file);
  if (recorded !== undefined) return authors.find((authority) => authority === recorded);
  const publishers = authors.filter((authority) => releasesOf(authority).some((one) => one.package === sha256));
  if (publishers.length !== 1) return undefined;
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  replaceFile(file, publishers[0]!);
  return publishers[0];
}
