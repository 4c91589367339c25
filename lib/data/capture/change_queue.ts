import { type FileHandle, open, unlink } from "node:fs/promises";
import { KIB, MIB } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { type Change, decodeChanges, encodeChanges, type FileTable, parentOf } from "../changes/mod.ts";
import { BlankBlocks } from "./blank_blocks.ts";
import { type ConfinedFolder, readAt } from "./confined_folder.ts";
import type { Steps } from "./steps.ts";

/** The size at which a group is closed. Even with one more change, a group stays below 512 KiB. */
const GROUP_BYTES = 224 * KIB;
const CHANGE_OVERHEAD_BYTES = 40;
const GROUPS_IN_MEMORY_MAX = 4 * MIB / GROUP_BYTES;
/** The number of paths that one change may remove. Every node applies a change in one step. */
export const REMOVED_PATHS_MAX = 256;

/**
 * A queue of the changes that a reader has found and its caller has not yet consumed. Overflow goes to an unlinked
 * temporary file.
 */
export class ChangeQueue implements Disposable {
  /**
   * Whether to buffer changes instead of passing them to the consumer, so that the reader can catch up with a program
   * that writes faster than the consumer reads.
   */
  isHeld = false;
  /** Whether the program's writes wait for this reader. The changes are then buffered too. */
  isProgramHeld = false;
  /** The folders whose attributes may differ from the copy's. */
  readonly changedFolders = new Set<string>();
  /** Called once, before the next "file" change. It may queue other changes. */
  beforeFileChange: ((change: Extract<Change, { kind: "file" }>) => void) | undefined;
  /** The number of changes that have been queued. */
  count = 0;
  readonly #groups: Change[][] = [];
  #group: Change[] = [];
  #groupBytes = 0;
  #spool: { readonly file: FileHandle; readonly lengths: number[]; offset: number } | undefined;
  readonly #blankBlocks: BlankBlocks;

  constructor(readonly table: FileTable, private readonly folder: ConfinedFolder) {
    this.#blankBlocks = new BlankBlocks(table);
  }

  /** Queues a change and applies it to the table, after any missing parent folders. */
  push(change: Change): void {
    if (change.kind === "file") {
      this.beforeFileChange?.(change);
      this.beforeFileChange = undefined;
    }
    const parent = parentOf(change.path);
    if (parent !== "" && this.table.entries.get(parent)?.kind !== "folder") this.push({ kind: "folder", path: parent });
    for (const reduced of this.#blankBlocks.reduce(change)) this.#append(reduced);
    if (change.kind !== "attributes") this.changedFolders.add(parent);
    if (change.kind === "rename") this.changedFolders.add(parentOf(change.from));
  }

  /** Call it before a change that removes or replaces a folder. It removes the contents of a large one, path by path. */
  *emptyIfLarge(folder: string): Steps {
    const { entries } = this.table;
    if (entries.keys(`${folder}/`).drop(REMOVED_PATHS_MAX).next().done) return;
    const folders: string[] = [];
    for (const { kind, path } of entries.values(`${folder}/`)) {
      if (kind === "folder") folders.push(path);
      else this.push({ kind: "remove", path });
      yield;
    }
    for (const path of folders.reverse()) yield void this.push({ kind: "remove", path });
  }

  endGroup(): void {
    if (this.#group.length > 0) this.#groups.push(this.#group);
    this.#group = [];
    this.#groupBytes = 0;
  }

  /** Whether the caller should call `spill`. */
  get isFull(): boolean {
    return (this.isHeld || this.isProgramHeld) && this.#groups.length >= GROUPS_IN_MEMORY_MAX;
  }

  /**
   * Moves the queued groups to the temporary file. It is asynchronous, because a write can take seconds on a busy disk.
   */
  async spill(): Promise<void> {
    if (this.#spool === undefined) {
      const path = `${this.folder.path}/.${crypto.randomUUID()}${HERE_SUFFIX}`;
      this.#spool = { file: await open(path, "ax+", 0o600), lengths: [], offset: 0 };
      await unlink(path);
    }
    const pieces = this.#groups.splice(0).map(encodeChanges);
    this.#spool?.lengths.push(...pieces.map(({ length }) => length));
    await this.#spool?.file.appendFile(Buffer.concat(pieces));
  }

  take(): Change[] | undefined {
    if (this.isHeld || this.isProgramHeld) return undefined;
    const spool = this.#spool;
    const length = this.#spool?.lengths.shift();
    if (spool === undefined || length === undefined) return this.#groups.shift();
    spool.offset += length;
    return decodeChanges(readAt(spool.file.fd, spool.offset - length, length));
  }

  /** Frees the temporary file. The queue can still be used afterwards. */
  [Symbol.dispose](): void {
    this.#spool?.file.close().catch(() => {});
    this.#spool = undefined;
    this.#groups.length = 0;
  }

  #append(change: Change): void {
    this.table.apply(change);
    this.count++;
    this.#group.push(change);
    this.#groupBytes += CHANGE_OVERHEAD_BYTES + Buffer.byteLength(change.path) + Buffer.byteLength(contentOf(change));
    if (this.#groupBytes >= GROUP_BYTES) this.endGroup();
  }
}

function contentOf(change: Change): Uint8Array | string {
  if ("bytes" in change) return change.bytes;
  if (change.kind === "link") return change.target;
  return "from" in change ? change.from : "";
}
