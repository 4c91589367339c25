import type * as Git from "isomorphic-git";
import { CellError, MIB } from "../base/mod.ts";
import type { GitFiles, Selection } from "./git_job.ts";
import { OBJECTS_MAX, UNPACKED_BYTES_MAX } from "./git_limits.ts";

/** A repository as isomorphic-git takes it, with the library itself. */
export interface Store {
  readonly git: typeof Git;
  readonly at: { readonly fs: Git.FsClient; readonly gitdir: string; readonly cache: object };
}

const FILE_MODE = "100644";
const FOLDER_MODE = "040000";
/** Spellings of ".git" that some file system takes for it; `git fsck` refuses them. */
const DOT_GIT = /^(?:\.git|git~1)[. ]*(?::|$)/i;
const IGNORED_BY_HFS = /[\u200c-\u200f\u202a-\u202e\u206a-\u206f\ufeff]/g;

/** Whether a commit can hold a file of this path, and no way leads out of the folder that it is written to. */
export function isGitPath(path: string): boolean {
  return path.split(/[/\\]/).every((name) =>
    !["", ".", ".."].includes(name) && !name.includes("\0") && !DOT_GIT.test(name.replace(IGNORED_BY_HFS, ""))
  );
}

/** The selected files of a tree. Links and submodules are left out. Throws RESOURCE_EXHAUSTED at the limits. */
export async function readFiles({ git, at }: Store, root: string, selection: Selection): Promise<GitFiles> {
  const files = new Map<string, Uint8Array>();
  const selected = new Set(selection);
  const onTheWay = new Set(
    selection.flatMap((path) => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))),
  );
  const folders = [{ prefix: "", oid: root, isWhole: selected.has("") }];
  // A small tree can name the same folder or file again and again.
  let [entries, bytes] = [0, 0];
  for (const { prefix, oid, isWhole } of folders) {
    for (const entry of (await git.readTree({ ...at, oid })).tree) {
      const path = prefix + entry.path;
      const isWanted = isWhole || selected.has(path);
      if (!isGitPath(entry.path)) continue;
      if (entry.type === "tree" && (isWanted || onTheWay.has(path))) {
        folders.push({ prefix: `${path}/`, oid: entry.oid, isWhole: isWanted });
      } else if (isWanted && entry.mode.startsWith("100")) {
        const { blob } = await git.readBlob({ ...at, oid: entry.oid });
        files.set(path, blob);
        bytes += blob.length;
      }
      if (++entries > OBJECTS_MAX || (bytes += path.length) > UNPACKED_BYTES_MAX) {
        const limits = `${OBJECTS_MAX} files or ${UNPACKED_BYTES_MAX / MIB} MiB`;
        throw new CellError("RESOURCE_EXHAUSTED", `the commit is over the limit of ${limits}`);
      }
    }
  }
  return files;
}

/** Writes a tree that is `base` with these files added or replaced; returns its hash. */
export async function writeFiles(store: Store, base: string | undefined, files: GitFiles): Promise<string> {
  const { git, at } = store;
  const before = base === undefined ? [] : (await git.readTree({ ...at, oid: base })).tree;
  const entries = new Map(before.map((entry) => [entry.path, entry]));
  for (const [name, group] of Map.groupBy(files, ([path]) => path.split("/", 1)[0]!)) {
    const [old, blob] = [entries.get(name), files.get(name)];
    if (old !== undefined && (old.type === "tree") !== (blob === undefined)) {
      throw new CellError("FAILED_PRECONDITION", `expected ${name} to be a ${blob ? "file" : "folder"}, and it is not`);
    }
    const below = new Map(group.map(([path, bytes]) => [path.slice(name.length + 1), bytes]));
    entries.set(
      name,
      blob === undefined
        ? { path: name, mode: FOLDER_MODE, type: "tree", oid: await writeFiles(store, old?.oid, below) }
        : { path: name, mode: FILE_MODE, type: "blob", oid: await git.writeBlob({ ...at, blob }) },
    );
  }
  return await git.writeObject({ ...at, type: "tree", format: "content", object: treeBytes([...entries.values()]) });
}

/** Git sorts names by their UTF-8. `writeTree` sorts by UTF-16, and `git fsck` refuses the difference. */
function treeBytes(entries: readonly Git.TreeEntry[]): Uint8Array {
  const key = ({ path, type }: Git.TreeEntry): Buffer => Buffer.from(type === "tree" ? `${path}/` : path);
  return Buffer.concat(
    entries.toSorted((a, b) => Buffer.compare(key(a), key(b)))
      .flatMap(({ mode, path, oid }) => [Buffer.from(`${mode.replace(/^0/, "")} ${path}\0`), Buffer.from(oid, "hex")]),
  );
}
