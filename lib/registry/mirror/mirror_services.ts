import { CellError, toCellError } from "../../base/mod.ts";
import { askSources, notedServices, type OwnAuthor, pendingMirrors, sealOf, signedSources } from "../authors/mod.ts";
import { sourceBytes } from "../build/mod.ts";
import { type History, type PublishedRelease, releasesByService } from "../core/mod.ts";
import { parseGitAddress, RemoteGitRepository } from "../git/mod.ts";
import { GitMirror, mirrorError, packageRef } from "./git_mirror.ts";
import { adoptValidParts } from "./valid_history_prefix.ts";

const ADVICE = "Name its mirrors with --mirror, or publish to peers only with --no-mirror";

/**
 * Returns the services that a mirror with these `refs` carries: those that this machine has recorded for it, and those
 * whose signed source it has. A ref alone proves nothing, since the hashes are public and two services can share a
 * package. Throws like `RemoteGitRepository`.
 */
async function servicesOfMirror(
  author: OwnAuthor,
  mirror: string,
  refs: ReadonlySet<string>,
  history: History | undefined,
): Promise<Set<string>> {
  const services = notedServices(author, mirror);
  for (const [service, releases] of history === undefined ? [] : releasesByService(history)) {
    for (const release of releases.filter((one) => refs.has(packageRef("source", one.package)))) {
      if (!services.has(service) && await hasSignedSource(mirror, release)) services.add(service);
    }
  }
  return services;
}

async function hasSignedSource(mirror: string, release: PublishedRelease): Promise<boolean> {
  const source = await new GitMirror(mirror).fetchSource(release.package).catch((error: CellError) => {
    if (error.code !== "DATA_LOSS" && error.code !== "RESOURCE_EXHAUSTED") throw toCellError(error.cause);
  });
  if (source === undefined) return false;
  const { hash } = sealOf(sourceBytes(source));
  return signedSources(release).some((seal) => seal.hash === hash);
}

/**
 * Chooses the mirrors for a `publish` that names none: those that have the service, or else those of its last failed
 * publish. A new service goes to all mirrors if they all carry the same services. Otherwise it throws
 * FAILED_PRECONDITION, or the error of an unreachable mirror, because a guess could expose private source code.
 */
export async function defaultMirrors(author: OwnAuthor, service: string): Promise<string[]> {
  const [mirrors, pending] = [[...author.mirrors], pendingMirrors(author, service)];
  if (mirrors.length === 0) return pending;
  if (mirrors.every((mirror) => notedServices(author, mirror).has(service))) return mirrors;
  const responses = await askSources(author.authority, mirrors.map((mirror) => new GitMirror(mirror)));
  const history = await adoptValidParts(author.authority, responses);
  const surveys = await Promise.all(mirrors.map((mirror) => survey(author, mirror, history)));
  const having = mirrors.filter((_, at) => surveys[at]!.services.has(service));
  if (having.length > 0) return having;
  if (pending.length > 0) return pending;
  const failure = surveys.find((one) => one.failure !== undefined)?.failure;
  if (failure !== undefined) {
    throw new CellError(failure.code, `publishing ${service}: ${failure.message}\n${ADVICE}. Or try again.`);
  }
  const refusal = (why: string): CellError =>
    new CellError(
      "FAILED_PRECONDITION",
      `publishing ${service}: ${why}. ${ADVICE}. This machine knows ${mirrors.join(", ")}`,
    );
  // The service's releases may be on a private mirror that only another machine knows.
  if (history !== undefined && releasesByService(history).has(service)) {
    throw refusal("no mirror of this machine has its earlier releases");
  }
  if (surveys.some(({ services }) => services.symmetricDifference(surveys[0]!.services).size > 0)) {
    throw refusal("it is new, and your mirrors have different services");
  }
  return mirrors;
}

/** Returns a mirror's services. If it is unreachable, returns the locally recorded services and the error. */
async function survey(
  author: OwnAuthor,
  mirror: string,
  history: History | undefined,
): Promise<{ services: Set<string>; failure?: CellError }> {
  try {
    const refs = await new RemoteGitRepository(parseGitAddress(mirror)).refs();
    return { services: await servicesOfMirror(author, mirror, refs, history) };
  } catch (error) {
    return { services: notedServices(author, mirror), failure: mirrorError(mirror, error) };
  }
}
