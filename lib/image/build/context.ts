import { lstatSync, openSync, readdirSync, readlinkSync, readSync, type Stats } from "node:fs";
import { join, relative } from "node:path";
import { Header, type HeaderData, Pax } from "tar/core/raw";
import { CellError, KIB, MIB, periodicYield } from "../../base/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";
import type { Descriptor } from "../format/mod.ts";
import { BLOCK_BYTES, padded } from "../layers/mod.ts";
import { DockerIgnore } from "./docker_ignore.ts";

/** The names decide where a piece ends, so a new file moves no other to another piece. */
const FILES_PER_PIECE = 256;
/** A file of this size is a piece of its own, so that a change beside it does not send it again. */
const LARGE_FILE_BYTES = 1 * MIB;
const CHUNK_BYTES = 256 * KIB;
/** The longest path that a plain tar header holds. */
const HEADER_PATH_BYTES = 99;

/** A part of a build's context, as a tar archive. */
export interface ContextPiece extends Descriptor {
  /** Reads the files again, from this offset in the archive on. */
  read(offset: number): AsyncIterable<Uint8Array>;
}

interface Entry {
  /** Relative to the context. */
  readonly path: string;
  readonly stats: Stats;
}

/** Returns the files of a context that its `.dockerignore` keeps. Unpack the pieces in their order. */
export async function contextPieces(context: string, dockerfile: string): Promise<ContextPiece[]> {
  const entries = [...entriesBelow(context, "", DockerIgnore.of(context, dockerfile))];
  const { files = [], folders = [] } = Object.groupBy(
    entries,
    ({ stats }) => stats.isDirectory() ? "folders" : "files",
  );
  const step = periodicYield();
  // The folders come last, because one without the right to write would take no files.
  return await Array.fromAsync([...groupsOf(files), folders], async (group): Promise<ContextPiece> => {
    const hasher = new Bun.CryptoHasher("sha256");
    let size = 0;
    for (const chunk of archiveOf(context, group)) {
      hasher.update(chunk);
      size += chunk.length;
      await step();
    }
    const read = (offset: number): AsyncIterable<Uint8Array> => skipping(archiveOf(context, group), offset);
    return { digest: `sha256:${hasher.digest("hex")}`, size, read };
  });
}

/** Returns a digest of a context's files at or below `path`, without their times. A link or an unknown path stands for all. */
export function contentDigest(context: string, dockerfile: string, path: string): string {
  const all = [...entriesBelow(context, "", DockerIgnore.of(context, dockerfile))];
  const top = relative("/", join("/", path));
  const isPlain = all.some((entry) => entry.path === top && !entry.stats.isSymbolicLink());
  const entries = all.filter((entry) => !isPlain || `${entry.path}/`.startsWith(`${top}/`));
  const hasher = new Bun.CryptoHasher("sha256");
  for (const { stats } of entries) stats.mtimeMs = 0;
  for (const chunk of archiveOf(context, entries)) hasher.update(chunk);
  return hasher.digest("hex");
}

/** Sockets and devices are left out. */
function* entriesBelow(context: string, folder: string, ignore: DockerIgnore): Generator<Entry> {
  for (const name of readdirSync(join(context, folder)).sort()) {
    const path = join(folder, name);
    const isIgnored = ignore.ignores(path);
    if (isIgnored && !ignore.mayKeepBelow(path)) continue;
    const stats = lstatSync(join(context, path));
    if (!isIgnored && (stats.isFile() || stats.isDirectory() || stats.isSymbolicLink())) yield { path, stats };
    if (stats.isDirectory()) yield* entriesBelow(context, path, ignore);
  }
}

function groupsOf(files: readonly Entry[]): Entry[][] {
  const groups: Entry[][] = [[]];
  for (const file of files) {
    if (file.stats.size >= LARGE_FILE_BYTES) groups.push([file], []);
    else if (Bun.hash.crc32(file.path) % FILES_PER_PIECE === 0) groups.push([file]);
    else groups.at(-1)!.push(file);
  }
  return groups.filter((group) => group.length > 0);
}

function* archiveOf(context: string, entries: readonly Entry[]): Generator<Uint8Array> {
  for (const { path, stats } of entries) {
    const file = join(context, path);
    const size = stats.isFile() ? stats.size : 0;
    const type = stats.isFile() ? "File" : stats.isDirectory() ? "Directory" : "SymbolicLink";
    // make and cargo compare the times with those in a cache, and web servers send them to browsers.
    const mtime = new Date(Math.floor(stats.mtimeMs));
    const link = stats.isSymbolicLink() && { linkpath: readlinkSync(file) };
    const fields: HeaderData = { path, type, size, mtime, mode: stats.mode & 0o7777, uid: 0, gid: 0, ...link };
    const header = new Uint8Array(BLOCK_BYTES);
    if (new Header(fields).encode(header) || Buffer.byteLength(path) > HEADER_PATH_BYTES) {
      yield new Pax(fields).encode();
    }
    yield header;
    if (size > 0) yield* contentOf(file, size);
  }
  yield new Uint8Array(2 * BLOCK_BYTES);
}

function* contentOf(path: string, size: number): Generator<Uint8Array> {
  using file = ownedFile(openSync(path, "r"));
  for (let at = 0; at < size; at += CHUNK_BYTES) {
    const count = Math.min(CHUNK_BYTES, size - at);
    const chunk = new Uint8Array(padded(count));
    if (readSync(file.fd, chunk, 0, count, at) < count) {
      throw new CellError("ABORTED", `${path} has changed while it was read. Add it to .dockerignore, or try again`);
    }
    yield chunk;
  }
}

/** Joins the chunks too, since a message for each header would be slow. */
async function* skipping(chunks: Iterable<Uint8Array>, offset: number): AsyncGenerator<Uint8Array> {
  let [held, heldBytes, left] = [[] as Uint8Array[], 0, offset];
  for (const chunk of chunks) {
    held.push(chunk.subarray(left));
    heldBytes += held.at(-1)!.length;
    left = Math.max(0, left - chunk.length);
    if (heldBytes < CHUNK_BYTES) continue;
    yield Buffer.concat(held);
    [held, heldBytes] = [[], 0];
  }
  yield Buffer.concat(held);
}
