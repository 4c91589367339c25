import * as fs from "node:fs";
import * as git from "isomorphic-git";
import { CellError, SECOND } from "../base/mod.ts";
import type { GitFiles, GitJob, JobHost, JobResults } from "./git_job.ts";
import { COMPLAINT_LENGTH_MAX } from "./git_limits.ts";
import { readFiles, type Store, writeFiles } from "./git_trees.ts";
import { memoryDisk } from "./memory_disk.ts";
import { assertPackFits } from "./pack_size.ts";
import { refClient } from "./ref_client.ts";

/** Commits name no person: a signature says who published. */
const COMMITTER = { name: "cell", email: "cell@localhost", timezoneOffset: 0 };
/** The time of every snapshot, so that the same files make the same commit. */
const SNAPSHOT_SECONDS = 946_684_800;
/** The words of git servers for a ref that moved, or is locked, during a push. */
const LOST_RACE =
  /failed to (?:update|lock)|cannot lock|non-fast-forward|fetch first|incorrect old value|already exists/i;

/** Does a job in this thread. */
export async function runJob(job: GitJob, host: JobHost): Promise<JobResults[GitJob["kind"]]> {
  const disk = memoryDisk((path, bytes) => path.endsWith(".pack") && assertPackFits(bytes));
  const store: Store = { git, at: { fs: disk, gitdir: "/git", cache: {} } };
  switch (job.kind) {
    case "read": {
      const from = job.gitdir === undefined ? store : { git, at: { fs, gitdir: job.gitdir, cache: {} } };
      const commit = await (job.gitdir === undefined ? fetch(store, host, job.ref) : resolveInPlace(from, job.ref));
      return commit === undefined ? undefined : await readFiles(from, await treeOf(from, commit), job.selection);
    }
    case "change":
      return await change(store, host, job.ref, job.path);
    case "snapshot":
      return await snapshot(store, host, job.ref, job.files, job.message);
  }
}

async function change(store: Store, host: JobHost, ref: string, path: string): Promise<JobResults["change"]> {
  const parent = await fetch(store, host, ref);
  const base = parent === undefined ? undefined : await treeOf(store, parent);
  const next = await host.change(base === undefined ? undefined : (await readFiles(store, base, [path])).get(path));
  if (next === undefined) return "unchanged";
  const tree = await writeFiles(store, base, new Map([[path, next.content]]));
  if (tree === base) return "unchanged";
  const commit = await writeCommit(store, tree, parent, next.message, Math.floor(Date.now() / SECOND));
  return await push(store, host, ref, commit, (found) => found === parent);
}

async function snapshot(
  store: Store,
  host: JobHost,
  ref: string,
  files: GitFiles,
  message: string,
): Promise<JobResults["snapshot"]> {
  const tree = await writeFiles(store, undefined, files);
  return await push(store, host, ref, await writeCommit(store, tree, undefined, message, SNAPSHOT_SECONDS), () => true);
}

/** Fetches the commit of a ref without its parents. Undefined when there is no such ref. */
async function fetch({ at }: Store, host: JobHost, ref: string): Promise<string | undefined> {
  const { commit, http, url } = await refClient(host, "git-upload-pack", ref);
  if (commit !== undefined) await git.fetch({ ...at, http, url, ref, singleBranch: true, depth: 1 });
  return commit;
}

async function resolveInPlace({ at }: Store, ref: string): Promise<string | undefined> {
  try {
    return await git.resolveRef({ ...at, ref });
  } catch (error) {
    if (error instanceof git.Errors.NotFoundError) return undefined;
    throw error;
  }
}

async function treeOf({ at }: Store, oid: string): Promise<string> {
  return (await git.readCommit({ ...at, oid })).commit.tree;
}

function writeCommit({ at }: Store, tree: string, parent: string | undefined, message: string, timestamp: number) {
  const author = { ...COMMITTER, timestamp };
  const commit = { tree, parent: parent === undefined ? [] : [parent], author, committer: author, message };
  return git.writeCommit({ ...at, commit });
}

/** Sets a ref, if `mayReplace` agrees with its commit. The server compares once more, under its lock. */
async function push(
  { at }: Store,
  host: JobHost,
  ref: string,
  commit: string,
  mayReplace: (found: string | undefined) => boolean,
): Promise<JobResults["snapshot"]> {
  const { commit: found, http, url } = await refClient(host, "git-receive-pack", ref);
  if (found === commit) return "unchanged";
  if (!mayReplace(found)) return "lost";
  let said = "";
  const onMessage = (line: string): void => void (said = `${said} ${line.trim()}`.slice(-COMPLAINT_LENGTH_MAX));
  try {
    await git.push({ ...at, http, url, ref: commit, remoteRef: ref, force: true, onMessage });
    return "pushed";
  } catch (error) {
    if (!(error instanceof git.Errors.GitPushError)) throw error;
    const reason = error.data.result.refs[ref]?.error ?? error.data.result.error ?? "";
    if (LOST_RACE.test(reason) && !/permission denied|read-only|no space/i.test(said)) return "lost";
    throw new CellError("PERMISSION_DENIED", `it refuses the push: ${reason.slice(0, COMPLAINT_LENGTH_MAX)}.${said}`);
  }
}
