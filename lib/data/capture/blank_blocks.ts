import {
  type Change,
  type FileEntry,
  type FileTable,
  hashZeros,
  isZeros,
  UNKNOWN_HASH,
  zeros,
} from "../changes/mod.ts";

type Write = Extract<Change, { kind: "write" }>;

/**
 * Spares a copy the blocks of zeros by which a file has grown, such as the space that a database reserves.
 *
 * Before the first such block, the copy's file is cut off there and extended again. Its rest is then zeros, whatever it
 * had before. So a block of zeros needs only its hash, which a "patch" of one byte carries. A change of a new kind would
 * be smaller, but Cell 0.4.0 could neither follow such an owner nor restore its backup.
 */
export class BlankBlocks {
  /** The file that was cut off last. Its blocks from `first` on are zeros, except those that have got a hash since. */
  #cut: { readonly path: string; readonly blockBytes: number; readonly first: number } | undefined;

  constructor(private readonly table: FileTable) {}

  /** Yields changes with the effect of `change`. It must get all changes, and the table must have each before the next. */
  *reduce(change: Change): Generator<Change, void, void> {
    if (!this.#keepsCut(change)) this.#cut = undefined;
    if (change.kind === "write") yield* this.#reduceWrite(change);
    else yield change;
  }

  #keepsCut(change: Change): boolean {
    if (change.path !== this.#cut?.path) return false;
    return "bytes" in change || (change.kind === "file" && change.blockBytes === this.#cut.blockBytes);
  }

  *#reduceWrite(write: Write): Generator<Change, void, void> {
    const { path, offset, bytes } = write;
    const entry = this.table.entries.get(path);
    if (entry?.kind !== "file" || !isZeros(bytes)) return yield write;
    const { blockBytes } = entry;
    const first = offset / blockBytes;
    const isBlank = this.#cut !== undefined && first >= this.#cut.first;
    const end = isBlank ? first + Math.ceil(bytes.length / blockBytes) : undefined;
    // Blocks with a hash have data, which the zeros must replace and the cut must spare.
    if (entry.hashes.subarray(first, end).some((hash) => hash !== UNKNOWN_HASH)) return yield write;
    if (!isBlank) yield* this.#cutOff(entry, first);
    for (let at = 0, index = first; at < bytes.length; at += blockBytes, index++) {
      const hash = hashZeros(Math.min(blockBytes, bytes.length - at), index);
      yield { kind: "patch", path, offset: offset + at, bytes: zeros(1), hash };
    }
  }

  *#cutOff({ path, size, mode, blockBytes, modifiedMs }: FileEntry, first: number): Generator<Change, void, void> {
    yield { kind: "file", path, size: first * blockBytes, mode, blockBytes, modifiedMs };
    yield { kind: "file", path, size, mode, blockBytes, modifiedMs };
    this.#cut = { path, blockBytes, first };
  }
}
