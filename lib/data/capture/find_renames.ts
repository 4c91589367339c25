/**
 * Finds the files that a copy has under another name than the folder. It compares states instead of following events,
 * because a rename into a new folder has no event with its target, and a returning follower has missed all events.
 * A wrong guess costs only time, since the file's blocks are compared afterwards.
 */
import { nameOf } from "../../host/sys/file_events/mod.ts";
import { type Change, isWithin, parentOf } from "../changes/mod.ts";

/** The properties by which a file is recognized under another name. */
export interface FileTraits {
  /** See `identityOf`. It is unknown for a copy's file that this reader has not compared yet. */
  readonly identity: string | undefined;
  readonly size: number;
  readonly modifiedNs: bigint | undefined;
}

/** A path's file in the copy and in the folder. */
export interface PathState {
  readonly path: string;
  readonly copied: FileTraits | undefined;
  readonly present: FileTraits | undefined;
}

/** A change that gives a file another name. */
export type Renaming = Extract<Change, { from: string }>;

/** Whether a path has the same file in the copy and in the folder, as far as that is known. */
export function hasSameFile({ copied, present }: PathState): boolean {
  if (copied === undefined || present === undefined) return false;
  return copied.identity === undefined ? stampOf(copied) === stampOf(present) : copied.identity === present.identity;
}

/** Returns the changes that move the copy's files to their present paths. No path may begin with `draftPrefix`. */
export function findRenames(states: readonly PathState[], draftPrefix: string): Renaming[] {
  const changed = states.filter((state) => !hasSameFile(state));
  const sources = new Set(changed.filter(({ copied }) => copied !== undefined && copied.size > 0));
  const renames = new Map<string, Renaming>();
  for (const keyOf of KEYS) {
    const byKey = Map.groupBy(sources, ({ copied, path }) => keyOf(copied!, path));
    for (const { path, present } of changed) {
      const source = present === undefined || renames.has(path) ? undefined : byKey.get(keyOf(present, path))?.pop();
      if (source === undefined) continue;
      sources.delete(source);
      // Without its identity, a file that still has its path may have been copied and then changed. So it stays.
      const stays = source.present !== undefined && source.copied!.identity === undefined;
      renames.set(path, { kind: stays ? "hardlink" : "rename", path, from: source.path });
    }
    for (const source of sources) if (source.copied!.identity !== undefined) sources.delete(source);
  }
  return inSafeOrder([...renames.values()], draftPrefix);
}

/** The ways to recognize a file, the surest first. */
const KEYS: readonly ((file: FileTraits, path: string) => string | undefined)[] = [
  ({ identity }) => identity,
  (file, path) => `${stampOf(file)} ${nameOf(path)}`,
  stampOf,
];

function stampOf({ size, modifiedNs }: FileTraits): string {
  return `${size} ${modifiedNs}`;
}

/** First moves each file that another rename would replace to a temporary name, as in a swap or a rotation. */
function inSafeOrder(renames: readonly Renaming[], draftPrefix: string): Renaming[] {
  const targets = new Set(renames.map(({ path }) => path));
  const needed = new Set(renames.flatMap(({ path }) => withParents(path)));
  const drafts: Renaming[] = [];
  const last = renames.map((rename): Renaming => {
    if (!needed.has(rename.from) && !isWithin(targets, rename.from)) return rename;
    const draft = draftPrefix + drafts.length;
    drafts.push({ ...rename, path: draft });
    return { kind: "rename", path: rename.path, from: draft };
  });
  return [...drafts, ...last];
}

function withParents(path: string): string[] {
  return path === "" ? [] : [path, ...withParents(parentOf(path))];
}
