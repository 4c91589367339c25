import { fstatSync } from "node:fs";
import { type FileCall, incarnationOf } from "../../host/sys/file_calls/mod.ts";
import { isHole } from "../../host/sys/file_events/mod.ts";
import { hashBlock, hashZeros, PLAIN_BLOCK_BYTES, zeros } from "../changes/mod.ts";
import type { LogRecord } from "../intercept/mod.ts";
import type { FileAccess } from "./file_access.ts";
import { FileImage } from "./file_image.ts";
import { OutsideWrites } from "./outside_writes.ts";
import type { Steps } from "./steps.ts";
import type { WriterState } from "./writer_state.ts";

/** A refresh of more blocks than this looks for holes first. */
const FEW_BLOCKS = 16;
const scratch = Buffer.allocUnsafeSlow(PLAIN_BLOCK_BYTES);

/**
 * The image of a file whose writes are intercepted. It has each block as it was last read, which need not be one state of
 * the file. A block that has changed since is marked, or is in the range of a running call.
 */
export class MarkedImage extends FileImage {
  readonly #marked = new Set<number>();
  /** All bytes from this offset on count as marked. */
  #markedFrom = 0;
  readonly #outside: OutsideWrites;
  #seen = { losses: 0, unseenWrites: 0 };
  #closesAtWholeRead = 0;
  readonly #inode: number;
  readonly #incarnation: number;

  constructor(file: FileAccess, blockBytes: number, private readonly writer: () => WriterState) {
    super(file, blockBytes);
    this.#outside = new OutsideWrites(file);
    const found = fstatSync(file.fd());
    this.#inode = found.ino;
    this.#incarnation = incarnationOf(found);
  }

  /** Whether a writer has closed the file since all its blocks were last marked. */
  get isClosedSinceWholeRead(): boolean {
    return this.writer().closes !== this.#closesAtWholeRead;
  }

  /** Marks the range of a call with this file's inode. Returns false if the call concerns another file. */
  mark(record: LogRecord): boolean {
    if (record.incarnation !== this.#incarnation) return false;
    this.#markRange(record);
    if (record.kind !== "began") return true;
    this.#outside.onCall();
    if (record.size < this.size) this.#markFrom(record.size);
    return true;
  }

  /** Reads the blocks that may have changed before this call. Throws FileReplaced and FileTooLarge. */
  *refresh(): Steps {
    this.#collectMarks();
    if (this.#marked.size > FEW_BLOCKS) yield* this.#hashHoles();
    const blocks = [...this.#marked];
    for (const [at, index] of blocks.entries()) {
      if (at > 0) yield;
      this.#marked.delete(index);
      if (index < this.blockCount) this.readBlock(index);
    }
  }

  /** Reads a block as it is now, and takes its hash. The bytes are valid until the next read of any image. */
  readBlock(index: number): Buffer {
    const bytes = this.read(index, 1, scratch);
    const hash = hashBlock(bytes, index);
    this.file.context.writeLogs.patches.remember(this.hashes[index]!, hash, bytes);
    this.setHash(index, hash);
    return bytes;
  }

  /** Returns a block's bytes without reading them, if its hash shows that they are zeros. */
  zeroBlock(index: number): Buffer | undefined {
    const length = this.#lengthOf(index);
    return this.hashes[index] === hashZeros(length, index) ? zeros(length) : undefined;
  }

  /** Whether a block has changed without a mark. The whole file is then marked. Call it only between refreshes. */
  hasMissedChange(index: number): boolean {
    if (this.matches(index, 1)) return false;
    this.file.context.writeLogs.discover();
    this.#collectMarks();
    this.file.context.announce(this.file.path);
    if (index >= this.blockCount || this.#marked.has(index)) return false;
    this.#markFrom(0);
    return true;
  }

  /**
   * Hashes the marked blocks that are holes. That has to precede all reads: the kernel reads ahead, and reserved space no
   * longer counts as a hole once it is in the page cache.
   */
  *#hashHoles(): Steps {
    for (const index of [...this.#marked]) {
      yield;
      if (index >= this.blockCount || !isHole(this.file.fd(), index * this.blockBytes, this.blockBytes)) continue;
      this.#marked.delete(index);
      this.setHash(index, hashZeros(this.#lengthOf(index), index));
    }
  }

  #lengthOf(index: number): number {
    return Math.min(this.blockBytes, this.size - index * this.blockBytes);
  }

  #collectMarks(): void {
    const { writeLogs } = this.file.context;
    const before = this.#seen;
    const { size, isExplained } = this.#outside.check();
    const seen = this.#seen = { losses: writeLogs.losses, unseenWrites: this.writer().unseenWrites };
    if (!isExplained || seen.losses !== before.losses || seen.unseenWrites !== before.unseenWrites) this.#markFrom(0);
    if (size !== this.size) this.#markFrom(Math.min(size, this.size));
    this.resize(size);
    for (const call of writeLogs.runningOn(this.#inode)) this.#markRange(call);
    if (this.#markedFrom === 0) this.#closesAtWholeRead = this.writer().closes;
    this.#markBlocks(this.#markedFrom, Infinity);
    this.#markedFrom = Infinity;
  }

  #markRange({ start, end }: FileCall): void {
    if (end >= this.size && start < this.size) this.#markFrom(start);
    else if (start < Math.min(end, this.size)) this.#markBlocks(start, end);
  }

  #markFrom(offset: number): void {
    this.#markedFrom = Math.min(this.#markedFrom, offset);
  }

  #markBlocks(start: number, end: number): void {
    const last = Math.min(this.blockCount, Math.ceil(end / this.blockBytes));
    for (let index = Math.max(0, Math.floor(start / this.blockBytes)); index < last; index++) this.#marked.add(index);
  }
}
