import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { CellError, SECOND, toCellError, tolerating } from "../../base/mod.ts";
import { runChild } from "../../host/sys/mod.ts";
import { authorPath, type PublicKey } from "../core/mod.ts";
import { type GitAddress, parseGitAddress, type RemoteGitRepository } from "../git/mod.ts";

/** The git ref for authors' histories in a repository that holds nothing else. */
export const MAIN_REF = "refs/heads/main";
/** The git ref for authors' histories in a repository that also holds a project, whose branches must stay untouched. */
export const AUTHORS_REF = "refs/cell/authors";

const HISTORY_PATH = /^authors\/[0-9a-f]{2}\/[0-9a-f]{64}$/;
const LIST_REMOTES_MS_MAX = 10 * SECOND;

/**
 * Finds the ref for an author's history in a repository with these `refs`. A history stays where it is. A new one goes to `main`
 * only if the repository does not belong to a project. `folder` is the author's project. Throws like `RemoteGitRepository`.
 */
export async function findHistoryRef(
  repository: RemoteGitRepository,
  refs: ReadonlySet<string>,
  authority: PublicKey,
  folder: string,
): Promise<string> {
  const path = authorPath(authority);
  if (refs.has(AUTHORS_REF) && (await repository.read(AUTHORS_REF, [path]))?.has(path)) return AUTHORS_REF;
  if (!refs.has(MAIN_REF)) {
    const isProject = refs.has(AUTHORS_REF) || refs.values().some((ref) => ref.startsWith("refs/heads/")) ||
      await isWorkedIn(repository.address, folder);
    return isProject ? AUTHORS_REF : MAIN_REF;
  }
  const main = await repository.read(MAIN_REF, [""]).catch((error: unknown) => {
    // A branch that is too large to read must belong to a project.
    if (toCellError(error).code !== "RESOURCE_EXHAUSTED") throw error;
  });
  // Leave an empty `main` alone too, since a project may begin with an empty commit.
  if (main === undefined || main.size === 0) return AUTHORS_REF;
  return main.has(path) || main.keys().every((name) => HISTORY_PATH.test(name)) ? MAIN_REF : AUTHORS_REF;
}

/** Whether an empty repository will get a project's branches: it has a work tree, or is a remote of the project in `folder`. */
async function isWorkedIn(address: GitAddress, folder: string): Promise<boolean> {
  if (address.kind === "path" && (basename(address.path) === ".git" || existsSync(join(address.path, ".git")))) {
    return true;
  }
  if (Bun.which("git", { PATH: process.env["PATH"] ?? "" }) === null) return false;
  const options = { cwd: folder, timeout: LIST_REMOTES_MS_MAX };
  const [remotes, top] = await Promise.all([
    runChild(["git", "remote", "--verbose"], options),
    runChild(["git", "rev-parse", "--show-toplevel"], options),
  ]);
  return remotes.stdout.matchAll(/\t(.+) \((?:fetch|push)\)/g).some(([, url]) => {
    const remote = tolerating(CellError, () => parseGitAddress(url!.replace(/\/\/[^/]*@/, "//"), top.stdout.trim()));
    return remote !== undefined && repositoryName(remote) === repositoryName(address);
  });
}

/** Returns a name that is the same for a repository's https and ssh addresses. */
function repositoryName(address: GitAddress): string {
  if (address.kind === "path") return address.path;
  const { hostname, pathname } = address.kind === "http"
    ? new URL(address.url)
    : { hostname: address.host.replace(/^.*@/, ""), pathname: address.path };
  return `${hostname}/${pathname.replace(/^\/|(?:\.git)?\/*$/g, "")}`.toLowerCase();
}
