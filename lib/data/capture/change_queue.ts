import { close, openSync, unlinkSync, writeFileSync } from "node:fs";
import { KIB, MIB } from "../../base/mod.ts";
import { HERE_SUFFIX } from "../../host/home/mod.ts";
import { type Change, decodeChanges, encodeChanges, type FileTable } from "../changes/mod.ts";
import { type ConfinedFolder, readAt } from "./confined_folder.ts";

/** With one more change a group stays below 512 KiB. */
const GROUP_BYTES = 224 * KIB;
const CHANGE_OVERHEAD_BYTES = 40;
const GROUPS_IN_MEMORY_MAX = 8 * MIB / GROUP_BYTES;

/** The changes that a reader has found and its caller has not taken yet. Those that do not fit in memory wait in a nameless file. */
export class ChangeQueue implements Disposable {
  /** No group is given out, so that the reader can overtake a program that is faster than the caller. */
  isHeld = false;
  readonly #groups: (Change[] | { readonly offset: number; readonly length: number })[] = [];
  #group: Change[] = [];
  #groupBytes = 0;
  #spool: { readonly fd: number; size: number } | undefined;

  constructor(readonly table: FileTable, private readonly folder: ConfinedFolder) {}

  /** Applies a change to the table, after the folders that it needs. */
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
    if (this.#group.length === 0) return;
    if (this.#groups.length < GROUPS_IN_MEMORY_MAX) this.#groups.push(this.#group);
    else {
      const [spool, bytes] = [this.#spool ??= { fd: this.#openSpool(), size: 0 }, encodeChanges(this.#group)];
      writeFileSync(spool.fd, bytes);
      this.#groups.push({ offset: spool.size, length: bytes.length });
      spool.size += bytes.length;
    }
    [this.#group, this.#groupBytes] = [[], 0];
  }

  take(): Change[] | undefined {
    const group = this.isHeld ? undefined : this.#groups.shift();
    return group === undefined || Array.isArray(group)
      ? group
      : decodeChanges(readAt(this.#spool!.fd, group.offset, group.length));
  }

  /** Frees the file. The queue can be used again. */
  [Symbol.dispose](): void {
    if (this.#spool !== undefined) close(this.#spool.fd, () => {});
    this.#spool = undefined;
    this.#groups.length = 0;
  }

  #openSpool(): number {
    const path = `${this.folder.path}/.${crypto.randomUUID()}${HERE_SUFFIX}`;
    const fd = openSync(path, "ax+", 0o600);
    unlinkSync(path);
    return fd;
  }
}
