import { createReadStream } from "node:fs";
import { readFile } from "node:fs/promises";
import { MIB, setBounded } from "../../base/mod.ts";
import type { StaticFile } from "./static_path.ts";

/** The most bytes of files in memory, compressed or not. */
const CACHE_BYTES_MAX = 32 * MIB;
const ENTRIES_MAX = 4096;
/** The Brotli level. Higher levels take ten times as long, and the first request waits for the result. */
const BROTLI_QUALITY = 6;

/** The encodings of a response, the preferred one first. */
export const ENCODINGS = ["br", "zstd", "gzip"] as const;
/** One of `ENCODINGS`. */
export type Encoding = typeof ENCODINGS[number];

/** The hashes and the contents of static files. A file that has changed has another key. */
export class StaticCache {
  readonly #hashes = new Map<string, Promise<string>>();
  /** The cached contents, least recently used first. */
  readonly #contents = new Map<string, { readonly content: Promise<Uint8Array>; bytes: number }>();
  #bytes = 0;

  /** A hash of the file's content, so it is equal on all nodes. */
  hashOf(file: StaticFile): Promise<string> {
    const key = keyOf(file);
    let hash = this.#hashes.get(key);
    if (hash === undefined) {
      setBounded(this.#hashes, key, hash = hashFile(file.path), ENTRIES_MAX);
      hash.catch(() => this.#hashes.delete(key));
    }
    return hash;
  }

  /** The whole content of a file. */
  contentOf(file: StaticFile, encoding: Encoding | undefined): Promise<Uint8Array> {
    const key = `${encoding} ${keyOf(file)}`;
    const known = this.#contents.get(key);
    const entry = known ?? { content: readEncoded(file.path, encoding), bytes: 0 };
    this.#contents.delete(key);
    this.#contents.set(key, entry);
    if (known !== undefined) return known.content;
    entry.content.then(({ length }) => {
      if (this.#contents.get(key) === entry) this.#bytes += entry.bytes = length;
      this.#evict();
    }, () => this.#remove(key));
    return entry.content;
  }

  #evict(): void {
    for (const key of this.#contents.keys()) {
      if (this.#bytes <= CACHE_BYTES_MAX && this.#contents.size <= ENTRIES_MAX) return;
      this.#remove(key);
    }
  }

  #remove(key: string): void {
    this.#bytes -= this.#contents.get(key)?.bytes ?? 0;
    this.#contents.delete(key);
  }
}

function keyOf({ path, stats }: StaticFile): string {
  return `${stats.ino} ${stats.size} ${stats.ctimeMs} ${path}`;
}

async function hashFile(path: string): Promise<string> {
  const hasher = new Bun.CryptoHasher("sha256");
  for await (const bytes of createReadStream(path)) hasher.update(bytes);
  return hasher.digest("base64url").slice(0, 22);
}

async function readEncoded(path: string, encoding: Encoding | undefined): Promise<Uint8Array> {
  const bytes = await readFile(path);
  if (encoding === undefined) return bytes;
  if (encoding === "zstd") return await Bun.zstdCompress(bytes);
  const { brotliCompress, constants, gzip } = await import("node:zlib");
  const { promisify } = await import("node:util");
  if (encoding === "gzip") return await promisify(gzip)(bytes);
  return await promisify(brotliCompress)(bytes, { params: { [constants.BROTLI_PARAM_QUALITY]: BROTLI_QUALITY } });
}
