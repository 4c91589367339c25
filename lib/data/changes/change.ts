import { ByteReader, ByteWriter, KIB, MalformedError } from "../../base/mod.ts";

/** The maximum length of `bytes` in one change. */
export const WRITE_BYTES_MAX = 256 * KIB;
const PATH_BYTES_MAX = 3 * KIB;
const BLOCK_BYTES_MIN = 512;
const KINDS = ["file", "write", "folder", "link", "remove"] as const;

/**
 * One change in a folder. A "folder" change for a path's parent always comes first. An existing entry of another kind
 * at the path is replaced.
 * - "file" creates or resizes a file, and precedes its writes in each batch. Writes follow for all blocks whose bytes
 *   or length change, and for all blocks if `blockBytes` changes.
 * - "write" has whole blocks. Only the file's last block may be shorter.
 * - "remove" also removes everything below the path.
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
  | { readonly kind: "link"; readonly path: string; readonly target: string }
  | { readonly kind: "folder" | "remove"; readonly path: string };

/** Whether a change may have this path: it is relative, and stays within its folder. */
export function isInnerPath(path: string): boolean {
  return !/(?:^|\/)\.{0,2}(?:\/|$)|\0/.test(path) && Buffer.byteLength(path) <= PATH_BYTES_MAX;
}

/** Encodes changes. Several encodings can be concatenated and decoded as one. */
export function encodeChanges(changes: readonly Change[]): Uint8Array {
  const writer = new ByteWriter();
  for (const change of changes) {
    writer.uint8(KINDS.indexOf(change.kind)).block(Buffer.from(change.path));
    if (change.kind === "write") writer.uint48(change.offset).block(change.bytes);
    else if (change.kind === "link") writer.block(Buffer.from(change.target));
    else if (change.kind === "file") {
      writer.uint48(change.size).uint16(change.mode & 0o777).uint32(change.blockBytes).uint53(
        Math.max(0, Math.floor(change.modifiedMs)),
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
  while (reader.left > 0) changes.push(readChange(reader));
  return changes;
}

function readChange(reader: ByteReader): Change {
  const kind = KINDS[reader.uint8("the kind of a change")];
  const path = Buffer.from(reader.block(PATH_BYTES_MAX, "a path")).toString();
  if (kind === undefined || !isInnerPath(path)) {
    throw new MalformedError(`a change of ${JSON.stringify(path)} has a wrong kind or path`);
  }
  if (kind === "write") {
    return { kind, path, offset: reader.uint48("an offset"), bytes: reader.block(WRITE_BYTES_MAX, "blocks") };
  }
  if (kind === "link") return { kind, path, target: Buffer.from(reader.block(4 * KIB, "a link")).toString() };
  if (kind !== "file") return { kind, path };
  const [size, mode, blockBytes] = [
    reader.uint48("a size"),
    reader.uint16("a mode") & 0o777,
    reader.uint32("a block size"),
  ];
  if (blockBytes < BLOCK_BYTES_MIN || WRITE_BYTES_MAX % blockBytes !== 0) {
    throw new MalformedError(`a block has ${blockBytes} bytes`);
  }
  return { kind, path, size, mode, blockBytes, modifiedMs: reader.uint53("a time") };
}
