import { type CellError, toCellError } from "../../base/mod.ts";
import {
  askSources,
  mayHaveUnnamedMirrors,
  notedServices,
  type OwnAuthor,
  pendingMirrors,
  sealOf,
  signedSources,
  unconfirmedMirrors,
} from "../authors/mod.ts";
import { sourceBytes } from "../build/mod.ts";
import { type PublishedRelease, releasesOf } from "../core/mod.ts";
import { parseGitAddress, RemoteGitRepository } from "../git/mod.ts";
import { GitMirror, mirrorError, packageRef } from "./git_mirror.ts";
import { adoptValidParts } from "./valid_history_prefix.ts";

/**
 * Chooses the mirrors for a `publish` that names none: those that were named for the service and have it, or else
 * those of its last failed publish. It never guesses, because the source may be private. It warns of a mirror that
 * may be the service's, and is left out.
 */
export async function defaultMirrors(
  author: OwnAuthor,
  service: string,
  warn: (line: string) => void,
): Promise<string[]> {
  const named = author.mirrors.filter((mirror) => notedServices(author, mirror).has(service));
  const unconfirmed = unconfirmedMirrors(author, service);
  // Another machine of the author, or Cell 0.1.0, may have published the service to the remaining mirrors.
  const unknown = author.mirrors.filter((mirror) => !named.includes(mirror) && !unconfirmed.includes(mirror));
  const releases = unknown.length === 0 ? [] : await currentReleases(author, service);
  const answers = await Promise.all(unknown.map((mirror) => hasService(mirror, releases)));
  const having = unknown.filter((_, at) => answers[at] === true);
  (releases[0] && mayHaveUnnamedMirrors(releases[0]) ? unconfirmed : named).push(...having);
  for (const mirror of unconfirmed) {
    warn(
      `${service} is not pushed to ${mirror}: Cell 0.2.0 may have sent its source there without being asked. ` +
        `If it belongs there, publish it once with --mirror ${mirror}. If it is private, see "Checking your mirrors" ` +
        "in docs/operating/upgrading.md",
    );
  }
  const chosen = named.length > 0 ? named : pendingMirrors(author, service);
  for (const answer of chosen.length === 0 ? answers : []) {
    if (typeof answer !== "boolean") warn(`${answer.message}. If ${service} belongs there, name it with --mirror`);
  }
  return chosen;
}

async function currentReleases({ authority, mirrors }: OwnAuthor, service: string): Promise<PublishedRelease[]> {
  const responses = await askSources(authority, mirrors.map((mirror) => new GitMirror(mirror)));
  const history = await adoptValidParts(authority, responses);
  return history === undefined ? [] : releasesOf(history, service);
}

/**
 * Whether a mirror has the signed source of one of these releases; the error if it cannot be asked. A ref alone proves
 * nothing, since the hashes are public and two services can share a package.
 */
async function hasService(mirror: string, releases: readonly PublishedRelease[]): Promise<boolean | CellError> {
  if (releases.length === 0) return false;
  try {
    const refs = await new RemoteGitRepository(parseGitAddress(mirror)).refs();
    for (const release of releases) {
      if (refs.has(packageRef("source", release.package)) && await hasSignedSource(mirror, release)) return true;
    }
    return false;
  } catch (error) {
    return mirrorError(mirror, error);
  }
}

async function hasSignedSource(mirror: string, release: PublishedRelease): Promise<boolean> {
  const source = await new GitMirror(mirror).fetchSource(release.package).catch((error: CellError) => {
    if (error.code !== "DATA_LOSS" && error.code !== "RESOURCE_EXHAUSTED") throw toCellError(error.cause);
  });
  if (source === undefined) return false;
  const { hash } = sealOf(sourceBytes(source));
  return signedSources(release).some((seal) => seal.hash === hash);
}
