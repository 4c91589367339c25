/**
 * Finds the files that a copy has under another name than the folder. It compares states instead of following events,
 * because a rename into a new folder has no event with its target, and a returning follower has missed all events.
 * A wrong guess costs only time, since the file's blocks are compared afterwards.
 */
import { nameOf } from "../../host/sys/file_events/mod.ts";
import { type Change, isWithin, parentOf } from "../changes/mod.ts";
import type { Steps } from "./steps.ts";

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

/**
 * Returns the changes that move the copy's files to their present paths. No state may have the same file, and no path
 * may begin with `draftPrefix`.
 */
export function* findRenames(changed: readonly PathState[], draftPrefix: string): Steps<Renaming[]> {
  const sources = new Set<PathState>();
  for (const state of changed) yield void ((state.copied?.size ?? 0) > 0 && sources.add(state));
  const renames = new Map<string, Renaming>();
  for (const keyOf of KEYS) {
    const byKey = new Map<string | undefined, PathState[]>();
    for (const source of sources) yield void byKey.getOrInsert(keyOf(source.copied!, source.path), []).push(source);
    for (const { path, present } of changed) {
      yield;
      const source = present === undefined || renames.has(path) ? undefined : byKey.get(keyOf(present, path))?.pop();
      if (source === undefined) continue;
      sources.delete(source);
      // Without its identity, a file that still has its path may have been copied and then changed. So it stays.
      const stays = source.present !== undefined && source.copied!.identity === undefined;
      renames.set(path, { kind: stays ? "hardlink" : "rename", path, from: source.path });
    }
    for (const source of sources) yield void (source.copied!.identity !== undefined && sources.delete(source));
  }
  return yield* inSafeOrder(renames, draftPrefix);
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
function* inSafeOrder(byTarget: ReadonlyMap<string, Renaming>, draftPrefix: string): Steps<Renaming[]> {
  const folders = new Set<string>();
  for (const target of byTarget.keys()) {
    for (let above = parentOf(target); above !== ""; above = parentOf(above)) folders.add(above);
    yield;
  }
  const drafts: Renaming[] = [];
  const last: Renaming[] = [];
  for (const rename of byTarget.values()) {
    if (folders.has(rename.from) || isWithin(byTarget, rename.from)) {
      const draft = draftPrefix + drafts.length;
      drafts.push({ ...rename, path: draft });
      last.push({ kind: "rename", path: rename.path, from: draft });
    } else last.push(rename);
    yield;
  }
  return drafts.concat(last);
}
