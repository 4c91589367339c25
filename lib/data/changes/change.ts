import { ByteReader, ByteWriter, KIB, MalformedError } from "../../base/mod.ts";
import { decodeName, nameBytes } from "../../host/sys/file_events/mod.ts";

/**
 * The format of changes. Format 1, which older backups have, lacks "attributes", "rename", "hardlink" and "patch". Each
 * format includes the earlier ones, so a decoder needs no number.
 */
export const CHANGE_FORMAT = 2;
/** The maximum length of `bytes` in one change. */
export const WRITE_BYTES_MAX = 256 * KIB;
const PATH_BYTES_MAX = 3 * KIB;
const BLOCK_BYTES_MIN = 512;
const KINDS = ["file", "write", "folder", "link", "remove", "attributes", "rename", "hardlink", "patch"] as const;

/** The permissions and the modification time of a file, folder or symbolic link. */
export interface Attributes {
  readonly mode: number;
  readonly modifiedNs: bigint;
}

/**
 * One change in a folder. A "folder" change for a path's parent always comes first. An existing entry of another kind
 * at the path is replaced.
 * - "file" creates or resizes a file, and precedes its writes in each batch. Writes follow for all blocks whose bytes
 *   or length change, and for all blocks if `blockBytes` changes. Other hard links keep the former file.
 * - "write" has whole blocks. Only the file's last block may be shorter.
 * - "patch" stands in for a write. It has part of one block, and the block's new hash, or 0 if a further patch follows.
 * - "remove" also removes everything below the path.
 * - "rename" moves the file `from` to the path, and "hardlink" gives it the path as a further name.
 * - "attributes" applies to an existing entry, under all its names. It follows the other changes of that entry, and
 *   for a folder those of the entries in it, since they disturb the mode and the time.
 */
export type Change =
  | {
    readonly kind: "file";
    readonly path: string;
    readonly size: number;
    readonly mode: number;
    readonly blockBytes: number;
    readonly modifiedMs: number;
  }
  | { readonly kind: "write"; readonly path: string; readonly offset: number; readonly bytes: Uint8Array }
  | {
    readonly kind: "patch";
    readonly path: string;
    readonly offset: number;
    readonly bytes: Uint8Array;
    readonly hash: bigint;
  }
  | { readonly kind: "link"; readonly path: string; readonly target: string }
  | { readonly kind: "rename" | "hardlink"; readonly path: string; readonly from: string }
  | { readonly kind: "attributes"; readonly path: string; readonly attributes: Attributes }
  | { readonly kind: "folder" | "remove"; readonly path: string };

/** A path and its encoding. Several changes in a row have the same path, which is converted only once. */
interface Name {
  readonly path: string;
  readonly bytes: Uint8Array;
}

/** Returns the folder that has a path, or "" for the root. */
export function parentOf(path: string): string {
  return path.slice(0, Math.max(0, path.lastIndexOf("/")));
}

/** Whether a path is one of `paths`, or below one. */
export function isWithin(paths: Pick<ReadonlySet<string>, "has">, path: string): boolean {
  for (let above = path; above !== ""; above = parentOf(above)) if (paths.has(above)) return true;
  return false;
}

/** Whether a change's path, and its target if it is a symbolic link, are UTF-8. */
export function hasUtf8Names(change: Change): boolean {
  return change.path.isWellFormed() && (change.kind !== "link" || change.target.isWellFormed());
}

/** Whether a change may have this path: it is relative, and stays within its folder. */
export function isInnerPath(path: string): boolean {
  return !/(?:^|\/)\.{0,2}(?:\/|$)|\0/.test(path) && Buffer.byteLength(path) <= PATH_BYTES_MAX;
}

/** Encodes changes. Several encodings can be concatenated and decoded as one. */
export function encodeChanges(changes: readonly Change[]): Uint8Array {
  const writer = new ByteWriter();
  let name: Name | undefined;
  for (const change of changes) {
    if (name?.path !== change.path) name = { path: change.path, bytes: nameBytes(change.path) };
    writer.uint8(KINDS.indexOf(change.kind)).block(name.bytes);
    if (change.kind === "patch") {
      writer.uint32(Number(change.hash >> 32n)).uint32(Number(BigInt.asUintN(32, change.hash)));
    }
    if ("bytes" in change) writer.uint48(change.offset).block(change.bytes);
    else if (change.kind === "link") writer.block(nameBytes(change.target));
    else if ("from" in change) writer.block(nameBytes(change.from));
    else if (change.kind === "attributes") writeAttributes(writer, change.attributes);
    else if (change.kind === "file") {
      writer.uint48(change.size).uint16(change.mode & 0o777).uint32(change.blockBytes).uint53(
        Math.min(Math.max(0, Math.floor(change.modifiedMs)), Number.MAX_SAFE_INTEGER),
      );
    }
  }
  return writer.finish();
}

/**
 * Decodes changes, whose writes are views of `bytes`. Throws MalformedError, also for a path that leaves the folder.
 */
export function decodeChanges(bytes: Uint8Array): Change[] {
  const reader = new ByteReader(bytes);
  const changes: Change[] = [];
  let name: Name | undefined;
  while (reader.left > 0) {
    const kind = KINDS[reader.uint8("the kind of a change")];
    name = readPath(reader, name);
    if (kind === undefined) {
      throw new MalformedError(`a change of ${JSON.stringify(name.path)} has a wrong kind or path`);
    }
    changes.push(readChange(reader, kind, name.path));
  }
  return changes;
}

/** Encodes attributes. The time is a signed number of 96 bits. */
export function writeAttributes(writer: ByteWriter, { mode, modifiedNs }: Attributes): void {
  writer.uint16(mode).uint48(Number(BigInt.asUintN(48, modifiedNs))).uint48(
    Number(BigInt.asUintN(48, modifiedNs >> 48n)),
  );
}

/** Decodes attributes. Throws MalformedError. */
export function readAttributes(reader: ByteReader): Attributes {
  const mode = reader.uint16("a mode") & 0o7777;
  const low = reader.uint48("a time");
  const high = reader.uint48("a time");
  return { mode, modifiedNs: BigInt.asIntN(96, BigInt(high) << 48n | BigInt(low)) };
}

function readName(reader: ByteReader, bytesMax: number, what: string): string {
  return decodeName(Buffer.from(reader.block(bytesMax, what)));
}

function readPath(reader: ByteReader, last: Name | undefined): Name {
  const bytes = reader.block(PATH_BYTES_MAX, "a path");
  if (last !== undefined && Buffer.compare(bytes, last.bytes) === 0) return last;
  const path = decodeName(Buffer.from(bytes));
  if (isInnerPath(path)) return { path, bytes };
  throw new MalformedError(`a change of ${JSON.stringify(path)} has a wrong kind or path`);
}

function readChange(reader: ByteReader, kind: Change["kind"], path: string): Change {
  if (kind === "write") {
    return { kind, path, offset: reader.uint48("an offset"), bytes: reader.block(WRITE_BYTES_MAX, "blocks") };
  }
  if (kind === "patch") {
    const hash = BigInt(reader.uint32("a hash")) << 32n | BigInt(reader.uint32("a hash"));
    return { kind, path, hash, offset: reader.uint48("an offset"), bytes: reader.block(WRITE_BYTES_MAX, "pages") };
  }
  if (kind === "link") return { kind, path, target: readName(reader, 4 * KIB, "a link") };
  if (kind === "attributes") return { kind, path, attributes: readAttributes(reader) };
  if (kind === "rename" || kind === "hardlink") {
    const from = readName(reader, PATH_BYTES_MAX, "a path");
    if (isInnerPath(from) && !`${from}/`.startsWith(`${path}/`) && !path.startsWith(`${from}/`)) {
      return { kind, path, from };
    }
    throw new MalformedError(`${JSON.stringify(path)} cannot come from ${JSON.stringify(from)}`);
  }
  if (kind !== "file") return { kind, path };
  const size = reader.uint48("a size");
  const mode = reader.uint16("a mode") & 0o777;
  const blockBytes = reader.uint32("a block size");
  if (blockBytes < BLOCK_BYTES_MIN || WRITE_BYTES_MAX % blockBytes !== 0) {
    throw new MalformedError(`a block has ${blockBytes} bytes`);
  }
  return { kind, path, size, mode, blockBytes, modifiedMs: reader.uint53("a time") };
}
