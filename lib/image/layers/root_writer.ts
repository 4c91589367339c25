import { closeSync, fchmodSync, ftruncateSync, futimesSync, writeSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import type { EntryData, ParseEvent } from "tar/core/raw";
import { CellError, errorCode, formatSize, isDiskFull, MIB, toCellError } from "../../base/mod.ts";
import { ENTRIES_MAX, IMAGE_BYTES_MAX, invalidImage, PATH_LENGTH_MAX, quoted } from "../format/mod.ts";
import { assertRoom } from "../store/mod.ts";
import { decompress } from "./decompress.ts";
import { LayerTree } from "./layer_tree.ts";
import { readTar } from "./read_tar.ts";
import { SparseFile } from "./sparse_file.ts";

const WHITEOUT_PREFIX = ".wh.";
const OPAQUE_WHITEOUT = ".wh..wh..opq";
/** The parser puts this character in place of any bytes that are not UTF-8, so different names would become one. */
const REPLACEMENT = "\uFFFD";
/** A manifest does not state the unpacked size, so the room is checked again after so many bytes and entries. */
const ROOM_CHECK_BYTES = 16 * MIB;
const ROOM_CHECK_ENTRIES = 1024;

/** Applies the layers of one image to a folder. It writes synchronously, so an agent runs it in a child. */
export class RootWriter {
  #entries = 0;
  #bytes = 0;
  #checkedBytes = 0;
  #entry: EntryData | undefined;
  /** The descriptor of the file that is being written. */
  #fd: number | undefined;
  #sparse: SparseFile | undefined;

  constructor(private readonly root: string) {}

  /**
   * Applies the layer in a file. `onBytes` gets the number of its bytes that were read, and may throw to cancel. Throws
   * RESOURCE_EXHAUSTED if the disk is nearly full, and INVALID_ARGUMENT for a layer that cannot be applied.
   */
  async apply(path: string, onBytes: (bytes: number) => void): Promise<void> {
    const tree = new LayerTree(this.root, () => this.#countEntry());
    try {
      const chunks = this.#counted(decompress(path, onBytes));
      await readTar(chunks, (event, sparseHeaders) => this.#handle(event, sparseHeaders, tree));
    } catch (error) {
      throw this.#explained(error);
    } finally {
      this.#endEntry();
    }
  }

  #handle(event: ParseEvent, sparseHeaders: Buffer | undefined, tree: LayerTree): void {
    if (event.type === "entry") {
      this.#entry = event.entry;
      this.#countEntry();
      if (event.entry.size > IMAGE_BYTES_MAX) throw tooLarge();
      if (sparseHeaders !== undefined) this.#beginSparse(event.entry, sparseHeaders);
      return this.#add(event.entry, tree);
    }
    if (event.type === "body") return this.#write(event.data);
    const seconds = Math.max(0, this.#entry?.mtime?.getTime() || 0) / 1000;
    if (this.#fd !== undefined) futimesSync(this.#fd, seconds, seconds);
    this.#endEntry();
  }

  #beginSparse(entry: EntryData, headers: Buffer): void {
    const { path = entry.path, size } = this.#sparse = new SparseFile(headers, entry.size);
    entry.path = path;
    // The holes count, because a copy of the file may fill them.
    this.#bytes += Math.max(0, size - entry.size);
    if (this.#bytes > IMAGE_BYTES_MAX) throw tooLarge();
  }

  #write(body: Uint8Array): void {
    if (this.#fd === undefined) return;
    for (const [bytes, offset] of this.#sparse?.place(body) ?? [[body, null] as const]) {
      for (let at = 0; at < bytes.length;) {
        at += writeSync(this.#fd, bytes, at, bytes.length - at, offset === null ? null : offset + at);
      }
    }
  }

  #add({ type, path: written, linkpath = "", mode = 0 }: EntryData, tree: LayerTree): void {
    if (Math.max(written.length, linkpath.length) > PATH_LENGTH_MAX) {
      throw invalidImage(`a path exceeds the limit of ${PATH_LENGTH_MAX} characters`);
    }
    if ((written + linkpath).includes(REPLACEMENT)) {
      const part = written.includes(REPLACEMENT) ? "name" : "target";
      throw invalidImage(`its ${part} is not UTF-8, or has the character U+FFFD. Build the image without this file`);
    }
    const path = resolve("/", written);
    if (path === "/" && type === "Directory") return;
    if (path === "/") throw invalidImage("the root has to be a folder");
    if (basename(path).startsWith(WHITEOUT_PREFIX)) return applyWhiteout(path, tree);
    switch (type) {
      case "File":
      case "OldFile":
      case "ContiguousFile":
      case "SparseFile":
        this.#fd = tree.addFile(path);
        if (this.#sparse !== undefined) ftruncateSync(this.#fd, this.#sparse.size);
        return fchmodSync(this.#fd, mode & 0o777 | 0o600);
      case "Directory":
        return tree.addFolder(path, mode & 0o1777 | 0o700);
      case "SymbolicLink":
        return tree.addSymbolicLink(path, linkpath);
      case "Link":
        return tree.addHardLink(path, resolve("/", linkpath));
      case "CharacterDevice":
      case "BlockDevice":
      case "FIFO":
        return tree.drop(path);
      default:
        throw invalidImage(`Cell does not unpack entries of the type ${type}`);
    }
  }

  #endEntry(): void {
    const fd = this.#fd;
    this.#fd = this.#entry = this.#sparse = undefined;
    if (fd !== undefined) closeSync(fd);
  }

  #countEntry(): void {
    if (++this.#entries > ENTRIES_MAX) throw invalidImage(`the image exceeds the limit of ${ENTRIES_MAX} files`);
    if (this.#entries % ROOM_CHECK_ENTRIES === 0) assertRoom(ROOM_CHECK_BYTES, this.root);
  }

  async *#counted(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      this.#bytes += chunk.length;
      if (this.#bytes > IMAGE_BYTES_MAX) throw tooLarge();
      if (this.#bytes - this.#checkedBytes > ROOM_CHECK_BYTES) {
        assertRoom(ROOM_CHECK_BYTES, this.root);
        this.#checkedBytes = this.#bytes;
      }
      yield chunk;
    }
  }

  #explained(error: unknown): CellError {
    const { code, message } = toCellError(error, isDiskFull(error) ? "RESOURCE_EXHAUSTED" : "INVALID_ARGUMENT");
    // The message of a system call repeats the entry's name without escaping it.
    const why = error instanceof Error && "path" in error ? `the file system answers ${errorCode(error)}` : message;
    return new CellError(code, this.#entry === undefined ? why : `${quoted(this.#entry.path)}: ${why}`, {
      cause: error,
    });
  }
}

function applyWhiteout(path: string, tree: LayerTree): void {
  if (basename(path) === OPAQUE_WHITEOUT) return tree.hideContents(dirname(path));
  const name = basename(path).slice(WHITEOUT_PREFIX.length);
  if (["", ".", ".."].includes(name)) throw invalidImage("the whiteout names no file");
  tree.hide(join(dirname(path), name));
}

function tooLarge(): CellError {
  return invalidImage(`the unpacked image exceeds the limit of ${formatSize(IMAGE_BYTES_MAX)}`);
}
