import { CellError } from "../../base/mod.ts";
import { type PublishedRelease, releasesOf, type SourceSeal } from "../core/mod.ts";
import { storedHistory } from "./stored_histories.ts";

/** Returns the hash and size of a source that `sourceBytes` has encoded. */
export function sealOf(source: Uint8Array): SourceSeal {
  return { hash: Bun.SHA256.hash(source, "hex"), bytes: source.length };
}

/**
 * Returns the source hashes that the author has signed for a release's package. Several releases may share a package,
 * and peers and mirrors keep only one source for it.
 */
export function signedSources(release: PublishedRelease): SourceSeal[] {
  const history = storedHistory(release.authority);
  const all = [release, ...history ? releasesOf(history, release.service) : []];
  return all.filter((one) => one.package === release.package).flatMap(({ source }) => source ?? []);
}

/** Throws DATA_LOSS unless the hash of a source, encoded by `sourceBytes`, is among the signed `seals`. */
export function assertSigned(source: Uint8Array, seals: readonly SourceSeal[]): void {
  const { hash } = sealOf(source);
  if (seals.some((seal) => seal.hash === hash)) return;
  throw new CellError("DATA_LOSS", "wrong hash: the author has signed other files");
}
