import { CellError } from "../../base/mod.ts";
import { CheckpointLoader, KeyValueStore } from "../kv/mod.ts";
import {
  configurationOf,
  decodeConfiguration,
  type Entry,
  type MemberId,
  membersOf,
  type Position,
  type StoredState,
} from "../../raft/mod.ts";
import { FolderDisk, RaftLogStore } from "../storage/mod.ts";
import { applyLog } from "./applied_store.ts";
import { paced } from "./checkpoint_saver.ts";

/** Loads the store from the last checkpoint, or returns an empty store if there is none. */
export async function loadStore(files: RaftLogStore): Promise<KeyValueStore> {
  if (files.checkpointIndex === 0) return new KeyValueStore();
  return await loadSnapshot(files.readCheckpoint());
}

/** A copy of the store as it is now, with the entries that follow it in the log. */
export async function copyStore(store: KeyValueStore, entries: readonly Entry[]): Promise<KeyValueStore> {
  const copy = await loadSnapshot(paced(store.checkpoint()));
  applyLog(copy, entries);
  return copy;
}

/**
 * Writes the first checkpoint and log of a new Raft group, with `store` as its state and `member` as its only member.
 * The caller must already have called `store.beginAnew`.
 */
export async function restoreStore(files: RaftLogStore, member: string, store: KeyValueStore): Promise<StoredState> {
  const { index } = store;
  const base = { index, term: 1, configuration: configurationOf([member]) };
  const ballot = { term: 1, votedFor: undefined };
  await files.saveCheckpoint(index, paced(store.checkpoint()));
  await files.write({ sequence: 0, ballot, chunks: [], base, entries: [] });
  return { ballot, base, entries: [], appliedIndex: index, partialSnapshot: undefined };
}

/** The complete contents of a member's folder. */
export interface WholeStore {
  /** The store with the whole log applied, including entries that may be uncommitted. */
  readonly store: KeyValueStore;
  readonly members: readonly MemberId[];
  /** The position of the last entry in the member's log. */
  readonly last: Position;
}

/**
 * Reads the folder of a member that no longer runs. Throws FAILED_PRECONDITION while another process reads it, and
 * DATA_LOSS if it is damaged or has no store.
 */
export async function readWholeStore(folder: string): Promise<WholeStore> {
  const disk = FolderDisk.open(folder);
  if (!(await disk.list()).some((name) => name.endsWith(".log"))) {
    await disk.close();
    throw new CellError("FAILED_PRECONDITION", `reading ${folder}: another process has removed it`);
  }
  const { store: files, stored: { base, entries } } = await RaftLogStore.open(disk, {});
  try {
    const store = await loadStore(files);
    applyLog(store, entries);
    const change = entries.findLast(({ kind }) => kind === "configuration");
    const configuration = change === undefined ? base.configuration : decodeConfiguration(change.data);
    if (membersOf(configuration).length === 0) {
      throw new CellError("DATA_LOSS", `reading ${folder}: its member had not received the store yet.`);
    }
    return { store, members: membersOf(configuration), last: entries.at(-1) ?? base };
  } finally {
    await files.close();
  }
}

/** The store in a snapshot. Throws `MalformedError` if that is damaged. */
export async function loadSnapshot(snapshot: AsyncIterable<Uint8Array>): Promise<KeyValueStore> {
  const loader = new CheckpointLoader();
  for await (const piece of snapshot) loader.add(piece);
  return loader.finish();
}
