import { statfsSync } from "node:fs";
import { MIB } from "../../base/mod.ts";
import { decodeChanges, type FileTable, isZeros } from "../changes/mod.ts";

/** The journal needs room for the batch's last piece, and for a later batch that deletes files. */
const SPARE_BYTES = 1 * MIB;

/**
 * Estimates the room that the files need for a batch of several pieces. A batch that is complete in the journal has to be
 * applied before any other. If it did not fit, it would keep the disk full, even after the owner has deleted its files.
 */
export class BatchRoom {
  /** The growth before the first change that may free room. Later growth may fit, so it does not count. */
  #grownBytes = 0;
  #mayFreeRoom = false;

  /** `table` describes the files before the batch. */
  constructor(private readonly folder: string, private readonly table: FileTable) {}

  /** Counts the next piece. */
  add(changes: Uint8Array): void {
    for (const change of decodeChanges(changes)) {
      const entry = this.table.entries.get(change.path);
      const sizeBefore = entry?.kind === "file" ? entry.size : 0;
      const shrinks = change.kind === "file" && change.size < sizeBefore;
      if (shrinks || change.kind === "remove" || change.kind === "rename") this.#mayFreeRoom = true;
      if (this.#mayFreeRoom) return;
      // Zeros become holes.
      if (change.kind === "write" && change.offset >= sizeBefore && !isZeros(change.bytes)) {
        this.#grownBytes += change.bytes.length;
      }
    }
  }

  /** Whether the pieces so far cannot fit. */
  get isLacking(): boolean {
    if (this.#grownBytes === 0) return false;
    const { bavail, bfree, blocks, bsize } = statfsSync(this.folder);
    // Root may use the reserved blocks. Some network file systems do not tell their size.
    const freeBlocks = process.geteuid!() === 0 ? bfree : bavail;
    return blocks > 0 && freeBlocks * bsize < this.#grownBytes + SPARE_BYTES;
  }
}
