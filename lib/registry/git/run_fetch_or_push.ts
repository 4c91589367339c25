import * as fs from "node:fs";
import * as git from "isomorphic-git";
import { CellError, SECOND } from "../../base/mod.ts";
import { objectsOfPack, withoutPack } from "./fetched_pack.ts";
import type { GitFiles, GitJob, JobHost, JobResults } from "./thread_job_types.ts";
import { COMPLAINT_LENGTH_MAX } from "./git_limits.ts";
import type { GitTransport } from "./git_transport.ts";
import { hostMessage } from "./host_message.ts";
import { readFiles, type Store, writeFiles } from "./git_trees.ts";
import { memoryFileSystem } from "./memory_file_system.ts";
import { localObjectReader } from "./local_object_reader.ts";
import type { GitObject, ObjectReader } from "./pack_entry.ts";
import { listRefs, refClient } from "./ref_client.ts";

/** The fixed committer of all commits. The signatures in a history identify the publisher. */
const COMMITTER = { name: "cell", email: "cell@localhost", timezoneOffset: 0 };
/**
 * The fixed timestamp of the commits that hold a package or its source, so that the same files make the same commit.
 */
const SNAPSHOT_SECONDS = 946_684_800;
/** Matches the messages of git servers for a ref that moved or was locked during a push. */
const LOST_RACE =
  /failed to (?:update|lock)|cannot lock|non-fast-forward|fetch first|incorrect old value|already exists/i;

/** Runs a git operation in the current thread: listing refs, reading files, or pushing. */
export async function runJob(job: GitJob, host: JobHost): Promise<JobResults[GitJob["kind"]]> {
  switch (job.kind) {
    case "list":
      return new Set((await listRefs(host, "git-upload-pack")).commits.keys());
    case "read": {
      const { store, commit } =
        await (job.gitdir === undefined ? fetch(host, job.refs) : openInPlace(job.gitdir, job.refs));
      return commit === undefined ? undefined : readFiles(store.objects, await treeOf(store, commit), job.selection);
    }
    case "change":
      return await change(host, job.ref, job.path);
    case "snapshot":
      return await snapshot(host, job.ref, job.files, job.message);
  }
}

async function change(host: JobHost, ref: string, path: string): Promise<JobResults["change"]> {
  const { store, commit: parent } = await fetch(host, [ref]);
  const base = parent === undefined ? undefined : await treeOf(store, parent);
  const next = await host.change(base === undefined ? undefined : readFiles(store.objects, base, [path]).get(path));
  if (next === undefined) return "unchanged";
  const tree = await writeFiles(store, base, new Map([[path, next.content]]));
  if (tree === base) return "unchanged";
  const commit = await writeCommit(store, tree, parent, next.message, Math.floor(Date.now() / SECOND));
  return await push(store, host, ref, commit, (found) => found === parent);
}

async function snapshot(host: JobHost, ref: string, files: GitFiles, message: string): Promise<JobResults["snapshot"]> {
  const store = storeOf(() => undefined);
  const tree = await writeFiles(store, undefined, files);
  return await push(store, host, ref, await writeCommit(store, tree, undefined, message, SNAPSHOT_SECONDS), () => true);
}

/** A repository, and the commit of a ref in it; undefined when there is no such ref. */
interface Head {
  readonly store: Store;
  readonly commit: string | undefined;
}

function storeOf(objects: ObjectReader): Store {
  return { git, objects, at: { fs: memoryFileSystem(objects), gitdir: "/git", cache: {} } };
}

/** Fetches the commit of the first of the refs that exists, without its parents. */
async function fetch(host: JobHost, refs: readonly string[]): Promise<Head> {
  let fetched: ReadonlyMap<string, GitObject> | undefined;
  const store = storeOf((oid) => fetched?.get(oid));
  const unpacking: GitTransport = {
    advertise: (service) => host.advertise(service),
    async exchange(service, request) {
      const { pack, rest } = withoutPack(await host.exchange(service, request));
      fetched = objectsOfPack(pack);
      return rest;
    },
  };
  const { ref, commit, http, url } = await refClient(unpacking, "git-upload-pack", refs);
  if (commit !== undefined) await git.fetch({ ...store.at, http, url, ref, singleBranch: true, depth: 1 });
  return { store, commit };
}

async function openInPlace(gitdir: string, refs: readonly string[]): Promise<Head> {
  const store = storeOf(localObjectReader(gitdir));
  for (const ref of refs) {
    try {
      return { store, commit: await git.resolveRef({ fs, gitdir, ref }) };
    } catch (error) {
      if (!(error instanceof git.Errors.NotFoundError)) throw error;
    }
  }
  return { store, commit: undefined };
}

async function treeOf({ at }: Store, oid: string): Promise<string> {
  const { tree } = (await git.readCommit({ ...at, oid })).commit;
  if (!/^[0-9a-f]{40}$/.test(tree)) throw new Error(`the commit ${oid} names no tree`);
  return tree;
}

function writeCommit({ at }: Store, tree: string, parent: string | undefined, message: string, timestamp: number) {
  const author = { ...COMMITTER, timestamp };
  const commit = { tree, parent: parent === undefined ? [] : [parent], author, committer: author, message };
  return git.writeCommit({ ...at, commit });
}

/**
 * Pushes a commit to a ref if `mayReplace` accepts the ref's current commit. The server checks that commit again under
 * its lock.
 */
async function push(
  { at }: Store,
  host: JobHost,
  ref: string,
  commit: string,
  mayReplace: (found: string | undefined) => boolean,
): Promise<JobResults["snapshot"]> {
  const { commit: found, http, url } = await refClient(host, "git-receive-pack", [ref]);
  if (found === commit) return "unchanged";
  if (!mayReplace(found)) return "lost";
  let said = "";
  const onMessage = (line: string): void => {
    said = `${said} ${line.trim()}`;
    // Cut at a word boundary, because a partial password would not be recognized and redacted.
    if (said.length > COMPLAINT_LENGTH_MAX) said = said.slice(-COMPLAINT_LENGTH_MAX).replace(/^\S+/, "");
  };
  try {
    await git.push({ ...at, http, url, ref: commit, remoteRef: ref, force: true, onMessage });
    return "pushed";
  } catch (error) {
    if (!(error instanceof git.Errors.GitPushError)) throw error;
    const reason = error.data.result.refs[ref]?.error ?? error.data.result.error ?? "";
    if (LOST_RACE.test(reason) && !/permission denied|read-only|no space/i.test(said)) return "lost";
    throw new CellError(
      "PERMISSION_DENIED",
      `it refuses the push: ${hostMessage(reason)}. ${hostMessage(said)}`.trimEnd(),
    );
  }
}
