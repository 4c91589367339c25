import { type FileHandle, open, unlink } from "node:fs/promises";
import { KIB, MIB } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { type Change, decodeChanges, encodeChanges, type FileTable } from "../changes/mod.ts";
import { type ConfinedFolder, readAt } from "./confined_folder.ts";

/** The size at which a group is closed. Even with one more change, a group stays below 512 KiB. */
const GROUP_BYTES = 224 * KIB;
const CHANGE_OVERHEAD_BYTES = 40;
const GROUPS_IN_MEMORY_MAX = 4 * MIB / GROUP_BYTES;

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
  readonly #groups: Change[][] = [];
  #group: Change[] = [];
  #groupBytes = 0;
  #spool: { readonly file: FileHandle; readonly lengths: number[]; offset: number } | undefined;

  constructor(readonly table: FileTable, private readonly folder: ConfinedFolder) {}

  /** Queues a change and applies it to the table, after any missing parent folders. */
  push(change: Change): void {
    const parent = change.path.slice(0, Math.max(0, change.path.lastIndexOf("/")));
    if (parent !== "" && this.table.entries.get(parent)?.kind !== "folder") this.push({ kind: "folder", path: parent });
    this.table.apply(change);
    this.#group.push(change);
    const content = change.kind === "write" ? change.bytes : change.kind === "link" ? change.target : "";
    this.#groupBytes += CHANGE_OVERHEAD_BYTES + Buffer.byteLength(change.path) + Buffer.byteLength(content);
    if (this.#groupBytes >= GROUP_BYTES) this.endGroup();
  }

  endGroup(): void {
    if (this.#group.length > 0) this.#groups.push(this.#group);
    [this.#group, this.#groupBytes] = [[], 0];
  }

  /** Whether the caller should call `spill`. */
  get isFull(): boolean {
    return this.isHeld && this.#groups.length >= GROUPS_IN_MEMORY_MAX;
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
    if (this.isHeld) return undefined;
    const [spool, length] = [this.#spool, this.#spool?.lengths.shift()];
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
}
