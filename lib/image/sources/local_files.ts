import { statSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { CellError, KIB } from "../../base/mod.ts";
import { invalidImage, parseDocument, quoted } from "../format/mod.ts";
import { compressionOf, tarParser } from "../layers/mod.ts";
import { readRange } from "../store/mod.ts";
import { collectDocument } from "./image_source.ts";

/** An archive has about four entries for each layer. */
const ARCHIVE_ENTRIES_MAX = 16_384;
const READ_BYTES = 16 * KIB;

/** A range of bytes in a file of this machine. */
export interface Extent {
  readonly path: string;
  readonly start: number;
  readonly size: number;
}

/** Finds a file of a folder or of an archive by its name. */
export type LocalFiles = (name: string) => Extent | undefined;

/** The files in a folder or in a tar archive, which is read in place. Throws NOT_FOUND and INVALID_ARGUMENT. */
export async function openLocalFiles(path: string): Promise<LocalFiles> {
  const found = statSync(path, { throwIfNoEntry: false });
  if (found === undefined) throw new CellError("NOT_FOUND", `${path} does not exist`);
  if (found.isFile()) return await openArchive(path);
  if (!found.isDirectory()) throw invalidImage(`${path} is neither a folder nor a file`);
  return (name) => {
    const file = join(path, resolve("/", name));
    const stats = statSync(file, { throwIfNoEntry: false });
    return stats?.isFile() ? { path: file, start: 0, size: stats.size } : undefined;
  };
}

/** Finds a file that has to exist. Throws NOT_FOUND. */
export function requireFile(files: LocalFiles, name: string): Extent {
  const extent = files(name);
  if (extent === undefined) throw new CellError("NOT_FOUND", `it lacks the file ${quoted(name)}`);
  return extent;
}

/** The bytes of an extent from `offset` on. */
export function readExtent({ path, start, size }: Extent, offset = 0): AsyncIterable<Uint8Array> {
  return readRange(path, start + offset, start + size);
}

/** The value in a JSON file; undefined if the file is absent. */
export async function readJsonFile(files: LocalFiles, name: string): Promise<unknown> {
  const extent = files(name);
  return extent && parseDocument(await collectDocument(readExtent(extent), name), name);
}

async function openArchive(path: string): Promise<LocalFiles> {
  const compression = await compressionOf(path);
  if (compression !== undefined) {
    throw invalidImage(`${path} is compressed. Decompress it with \`${compression} -d\` first.`);
  }
  const extents = new Map<string, Extent>();
  // `docker save` writes a repeated layer as a link.
  const links = new Map<string, string>();
  const files: LocalFiles = (name) => extents.get(links.get(resolve("/", name)) ?? resolve("/", name));
  const parser = tarParser();
  await using file = await open(path);
  for (let at = 0;;) {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(READ_BYTES), 0, READ_BYTES, at);
    if (bytesRead === 0) return files;
    parser.push(buffer.subarray(0, bytesRead));
    for (let event = parser.next(); event !== undefined; event = parser.next()) {
      if (event.type === "end") return files;
      if (event.type !== "entry") continue;
      const { type, linkpath, size } = event.entry;
      const name = resolve("/", event.entry.path);
      if (type === "File") extents.set(name, { path, start: parser.offset, size });
      if (linkpath !== undefined) links.set(name, resolve(type === "Link" ? "/" : dirname(name), linkpath));
    }
    if (extents.size + links.size > ARCHIVE_ENTRIES_MAX) {
      throw invalidImage(`${path} has more than ${ARCHIVE_ENTRIES_MAX} files`);
    }
    at += bytesRead + parser.bodyRemain;
    if (parser.bodyRemain > 0) parser.skipBody();
  }
}
