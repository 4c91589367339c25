import type * as Git from "isomorphic-git";
import { CellError, MIB } from "../../base/mod.ts";
import type { GitFiles, Selection } from "./thread_job_types.ts";
import { OBJECTS_MAX, UNPACKED_BYTES_MAX } from "./git_limits.ts";
import { HASH_BYTES, type ObjectReader } from "./pack_entry.ts";

/** The isomorphic-git library, and the arguments with which it accesses one repository. */
export interface Store {
  /** The objects that the repository had before the job. */
  readonly objects: ObjectReader;
  readonly git: typeof Git;
  readonly at: { readonly fs: Git.FsClient; readonly gitdir: string; readonly cache: object };
}

/** An entry of a git tree. The name stays in bytes, because an existing branch may have names in any encoding. */
interface Entry {
  readonly mode: string;
  readonly name: Buffer;
  readonly oid: string;
}

const FILE_MODE = "100644";
const FOLDER_MODE = "40000";
/** Matches names that some file system treats as ".git". `git fsck` rejects them. */
const DOT_GIT = /^(?:\.git|git~1)[. ]*(?::|$)/i;
const IGNORED_BY_HFS = /[\u200c-\u200f\u202a-\u202e\u206a-\u206f\ufeff]/g;

/** Whether a path is valid in a commit, and stays inside the folder that it is written to. */
export function isGitPath(path: string): boolean {
  return path.split(/[/\\]/).every((name) =>
    !["", ".", ".."].includes(name) && !name.includes("\0") && !DOT_GIT.test(name.replace(IGNORED_BY_HFS, ""))
  );
}

/**
 * The selected files of a tree, without links and submodules. Their paths are unchecked: see `isGitPath`. Throws
 * RESOURCE_EXHAUSTED at the limits.
 */
export function readFiles(objects: ObjectReader, root: string, selection: Selection): GitFiles {
  const files = new Map<string, Uint8Array>();
  const selected = new Set(selection);
  const onTheWay = new Set(
    selection.flatMap((path) => [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index))),
  );
  const folders = [{ prefix: "", oid: root, isWhole: selected.has("") }];
  // Count entries and bytes, since a small tree can refer to the same folder or file many times.
  let entries = 0;
  let bytes = 0;
  for (const { prefix, oid, isWhole } of folders) {
    for (const entry of treeEntries(objects, oid)) {
      const path = prefix + entry.name;
      const isWanted = isWhole || selected.has(path);
      if (entry.mode === FOLDER_MODE && (isWanted || onTheWay.has(path))) {
        folders.push({ prefix: `${path}/`, oid: entry.oid, isWhole: isWanted });
      } else if (isWanted && entry.mode.startsWith("100")) {
        const blob = contentOf(objects, entry.oid, "blob");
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
  const { git, at, objects } = store;
  const before = base === undefined ? [] : [...treeEntries(objects, base)];
  const entries = new Map(before.map((entry) => [entry.name.toString("hex"), entry]));
  for (const [name, group] of Map.groupBy(files, ([path]) => path.split("/", 1)[0]!)) {
    const bytes = Buffer.from(name);
    const old = entries.get(bytes.toString("hex"));
    const blob = files.get(name);
    if (old !== undefined && (old.mode === FOLDER_MODE) !== (blob === undefined)) {
      throw new CellError("FAILED_PRECONDITION", `expected ${name} to be a ${blob ? "file" : "folder"}, and it is not`);
    }
    const below = new Map(group.map(([path, content]) => [path.slice(name.length + 1), content]));
    entries.set(
      bytes.toString("hex"),
      blob === undefined
        ? { name: bytes, mode: FOLDER_MODE, oid: await writeFiles(store, old?.oid, below) }
        : { name: bytes, mode: FILE_MODE, oid: await git.writeBlob({ ...at, blob }) },
    );
  }
  return await git.writeObject({ ...at, type: "tree", format: "content", object: treeBytes([...entries.values()]) });
}

function contentOf(objects: ObjectReader, oid: string, type: string): Buffer {
  const object = objects(oid);
  if (object?.type !== type) throw new Error(`the ${type} ${oid} is missing`);
  return object.content;
}

/** Parses a tree object. Each entry is a mode, a space, a name, a zero byte and a hash. */
function* treeEntries(objects: ObjectReader, oid: string): Generator<Entry> {
  const tree = contentOf(objects, oid, "tree");
  for (let at = 0; at < tree.length;) {
    const space = tree.indexOf(" ", at);
    const zero = tree.indexOf(0, at);
    if (space === -1 || zero < space) throw new Error(`the tree ${oid} is malformed`);
    const mode = tree.toString("latin1", at, space).replace(/^0/, "");
    at = zero + 1 + HASH_BYTES;
    yield { mode, name: tree.subarray(space + 1, zero), oid: tree.toString("hex", zero + 1, at) };
  }
}

/**
 * Serializes a tree with its names in UTF-8 order, as git does. `writeTree` sorts by UTF-16, which `git fsck` rejects.
 */
function treeBytes(entries: readonly Entry[]): Uint8Array {
  const key = ({ name, mode }: Entry): Buffer => Buffer.concat([name, Buffer.from(mode === FOLDER_MODE ? "/" : "")]);
  const sorted = entries.toSorted((a, b) => Buffer.compare(key(a), key(b)));
  return Buffer.concat(
    sorted.flatMap(({ mode, name, oid }) => [Buffer.from(`${mode} `), name, Buffer.from(`00${oid}`, "hex")]),
  );
}
