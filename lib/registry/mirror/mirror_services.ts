import { type CellError, shellText, toCellError } from "../../base/mod.ts";
import {
  askSources,
  isNamedMirror,
  type MirrorContents,
  notedServices,
  type OwnAuthor,
  pendingMirrors,
  sealOf,
  signedSources,
  unconfirmedMirrors,
} from "../authors/mod.ts";
import { sourceBytes } from "../build/mod.ts";
import { type PublishedRelease, releasesByService } from "../core/mod.ts";
import { GIT_FILES_BYTES_MAX, parseGitAddress, RemoteGitRepository } from "../git/mod.ts";
import { GitMirror, mirrorError, packageRef } from "./git_mirror.ts";
import { adoptValidParts } from "./valid_history_prefix.ts";

/** The mirrors of a `publish`. */
export interface MirrorChoice {
  readonly mirrors: readonly string[];
  /** The mirrors that are left out because Cell 0.2.0 may have sent the service there without being asked. */
  readonly unconfirmed: readonly string[];
}

/** The answers of an author's mirrors about one service. */
interface Survey {
  /** The mirrors that have a signed source of the service. */
  readonly having: readonly string[];
  readonly contents: MirrorContents;
  readonly failures: readonly CellError[];
}

/**
 * Chooses the mirrors for a `publish` that names none: those that were named for the service and have it, or else
 * those of its last failed publish. It never guesses, because the source may be private. It warns of a mirror that
 * may be the service's, and is left out.
 */
export async function defaultMirrors(
  author: OwnAuthor,
  service: string,
  warn: (line: string) => void,
): Promise<MirrorChoice> {
  const noted = author.mirrors.filter((mirror) => notedServices(author, mirror).has(service));
  // Another machine of the author, or Cell 0.1.0, may have published the service to the remaining mirrors.
  const remaining = author.mirrors.filter((mirror) => !noted.includes(mirror));
  const { having, contents, failures } = await survey(author, remaining, service);
  const named = [...noted, ...having.filter((mirror) => isNamedMirror(author, mirror, service, contents))];
  // The author may have deleted the service from a mirror that should not have it.
  const recorded = unconfirmedMirrors(author, service).filter((mirror) => contents.get(mirror)?.has(service) ?? true);
  const unconfirmed = [...new Set([...recorded, ...having])].filter((mirror) => !named.includes(mirror));
  for (const mirror of unconfirmed) {
    warn(
      `${service} is not pushed to ${mirror}: Cell 0.2.0 may have sent its source there without being asked. ` +
        `If it belongs there, publish it once with --mirror ${
          shellText(mirror)
        }. If it is private, see "Checking your mirrors" ` +
        "in `cell help guide changelog`",
    );
  }
  const mirrors = named.length > 0 ? named : pendingMirrors(author, service);
  if (mirrors.length === 0 && unconfirmed.length === 0) {
    for (const { message } of failures) warn(`${message}. If ${service} belongs there, name it with --mirror`);
  }
  return { mirrors, unconfirmed };
}

async function survey(author: OwnAuthor, mirrors: readonly string[], service: string): Promise<Survey> {
  const contents = new Map<string, Set<string>>();
  const failures: CellError[] = [];
  const services = mirrors.length === 0 ? undefined : await currentServices(author);
  if (!services?.has(service)) return { having: [], contents, failures };
  const answers = await Promise.all(mirrors.map(async (mirror) => {
    try {
      const refs = await new RemoteGitRepository(parseGitAddress(mirror)).refs();
      const present = [...services.values()].flat().filter((release) => mayHaveRelease(refs, release));
      contents.set(mirror, new Set(present.map((release) => release.service)));
      return await hasService(mirror, refs, services.get(service)!);
    } catch (error) {
      failures.push(mirrorError(mirror, error));
      return false;
    }
  }));
  return { having: mirrors.filter((_, at) => answers[at]), contents, failures };
}

async function currentServices(
  { authority, mirrors }: OwnAuthor,
): Promise<Map<string, PublishedRelease[]> | undefined> {
  const responses = await askSources(authority, mirrors.map((mirror) => new GitMirror(mirror)));
  const history = await adoptValidParts(authority, responses);
  return history && releasesByService(history);
}

/** Whether a release may have been published to a mirror. A source that is too large for git leaves no ref. */
function mayHaveRelease(refs: ReadonlySet<string>, { package: sha256, source }: PublishedRelease): boolean {
  return refs.has(packageRef("source", sha256)) || source === undefined || source.bytes > GIT_FILES_BYTES_MAX;
}

/**
 * Whether a mirror has the signed source of one of these releases. A ref alone proves nothing, since the hashes are
 * public and two services can share a package.
 */
async function hasService(
  mirror: string,
  refs: ReadonlySet<string>,
  releases: readonly PublishedRelease[],
): Promise<boolean> {
  for (const release of releases) {
    if (refs.has(packageRef("source", release.package)) && await hasSignedSource(mirror, release)) return true;
  }
  return false;
}

async function hasSignedSource(mirror: string, release: PublishedRelease): Promise<boolean> {
  const source = await new GitMirror(mirror).fetchSource(release.package).catch((error: CellError) => {
    if (error.code !== "DATA_LOSS" && error.code !== "RESOURCE_EXHAUSTED") throw toCellError(error.cause);
  });
  if (source === undefined) return false;
  const { hash } = sealOf(sourceBytes(source));
  return signedSources(release).some((seal) => seal.hash === hash);
}
