import { closeSync, fstatSync, openSync, readSync, writeSync } from "node:fs";
import { KIB, tolerating } from "../../base/mod.ts";
import { runsOf } from "../../data/changes/mod.ts";
import { syncFile } from "../../host/sys/mod.ts";
import { PREFIX_BYTES } from "../../package/mod.ts";
import {
  type BackupHead,
  CONTENT_BYTES_MAX,
  type EntryHead,
  FIRST_LINE,
  FIRST_LINE_WITH_HOLES,
  FIRST_LINE_WITH_LINKS,
  HOLE_BASE,
  savedMode,
} from "./backup_format.ts";
import type { BackupEntry } from "./contents/store_interface.ts";
import { type FilePath, GONE } from "./non_utf8_paths.ts";
import { openWithin } from "./open_within_folder.ts";

/** The smallest hole that a backup leaves out. */
const HOLE_BYTES_MIN = 64 * KIB;
const FILE_MODE = 0o600;
const NOTHING = new Uint8Array(0);

/** Writes a new backup file that only its owner can read. System errors are thrown unwrapped. */
export class ArchiveWriter implements Disposable {
  readonly #fd: number;
  readonly #hash = new Bun.CryptoHasher("sha256");
  readonly #contentHash = new Bun.CryptoHasher("sha256");
  #isEmpty = true;
  #hasHoles = false;
  #hasLinks = false;
  readonly #buffer = new Uint8Array(CONTENT_BYTES_MAX);

  constructor(path: string, head: BackupHead) {
    this.#fd = openSync(path, "wx", FILE_MODE);
    this.#write(new TextEncoder().encode(FIRST_LINE));
    this.#writeHead(head);
  }

  /** Whether nothing was saved yet. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  /** A hash of the saved paths and contents. Unlike the checksum, it does not depend on any time. */
  get contentDigest(): string {
    return this.#contentHash.copy().digest("hex");
  }

  /** Appends a file with its current content, a link, or a folder without its entries. */
  add({ path, source, mayGo = false, within, target, meaning }: BackupEntry): void {
    if (target !== undefined) {
      this.#hasLinks = true;
      return this.#writeHead({
        ...written(path),
        kind: "link",
        mode: 0,
        modifiedAt: 0,
        target: target.toString("latin1"),
      });
    }
    using file = tolerating(mayGo ? GONE : [], () => openWithin(source, within));
    if (file === undefined) return;
    const { fd } = file;
    this.#isEmpty = false;
    const found = fstatSync(fd);
    const kind = found.isDirectory() ? "folder" : "file";
    const mode = savedMode(String(path), found.mode);
    this.#writeHead({ ...written(path), kind, mode, modifiedAt: found.mtimeMs });
    this.#contentHash.update(`\0${path}\0${meaning ?? ""}`);
    if (kind === "folder") return;
    for (let at = 0;;) {
      const count = readSync(fd, this.#buffer, 0, CONTENT_BYTES_MAX, at);
      if (count === 0) return this.#writePart(NOTHING);
      if (meaning === undefined) this.#contentHash.update(this.#buffer.subarray(0, count));
      this.#writeContent(this.#buffer.subarray(0, count));
      at += count;
    }
  }

  /** Completes the file and makes it durable. */
  end(): void {
    this.#writePart(NOTHING);
    if (this.#hasHoles || this.#hasLinks) {
      const line = this.#hasLinks ? FIRST_LINE_WITH_LINKS : FIRST_LINE_WITH_HOLES;
      writeSync(this.#fd, line, 0);
      this.#hash.update(line);
    }
    this.#put(this.#hash.digest());
    syncFile(this.#fd);
  }

  [Symbol.dispose](): void {
    closeSync(this.#fd);
  }

  #writeHead(head: BackupHead | EntryHead): void {
    this.#writePart(new TextEncoder().encode(JSON.stringify(head)));
  }

  #writeContent(content: Uint8Array): void {
    for (const { bytes, areZeros } of runsOf(content, HOLE_BYTES_MIN)) {
      const isHole = areZeros && bytes.length >= HOLE_BYTES_MIN;
      this.#hasHoles ||= isHole;
      if (isHole) this.#writeLength(HOLE_BASE + bytes.length);
      else this.#writePart(bytes);
    }
  }

  #writePart(bytes: Uint8Array): void {
    this.#writeLength(bytes.length);
    this.#write(bytes);
  }

  #writeLength(length: number): void {
    const prefix = new Uint8Array(PREFIX_BYTES);
    new DataView(prefix.buffer).setUint32(0, length);
    this.#write(prefix);
  }

  #write(bytes: Uint8Array): void {
    this.#hash.update(bytes);
    this.#put(bytes);
  }

  #put(bytes: Uint8Array): void {
    for (let written = 0; written < bytes.length;) written += writeSync(this.#fd, bytes, written);
  }
}

function written(path: FilePath): Pick<EntryHead, "path" | "encoding"> {
  return typeof path === "string" ? { path } : { path: path.toString("latin1"), encoding: "latin1" };
}
