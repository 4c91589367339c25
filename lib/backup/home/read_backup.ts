import {
  chmodSync,
  fchmodSync,
  fsyncSync,
  ftruncateSync,
  futimesSync,
  mkdirSync,
  openSync,
  symlinkSync,
  writeSync,
} from "node:fs";
import { basename } from "node:path";
import { CellError, KIB, orElse } from "../../base/mod.ts";
import { FolderWriter, runsOf } from "../../data/changes/mod.ts";
import { ArchiveReader } from "../../package/mod.ts";
import { unusableBackup } from "./backup_error.ts";
import {
  type BackupHead,
  CONTENT_BYTES_MAX,
  DIGEST_BYTES,
  type EntryHead,
  FIRST_LINE,
  FIRST_LINE_PATTERN,
  FIRST_LINE_WITH_HOLES,
  FIRST_LINE_WITH_LINKS,
  HEAD_BYTES_MAX,
  HOLE_BASE,
  isServiceFile,
  savedMode,
} from "./backup_format.ts";
import { STORES } from "./contents/store_list.ts";
import { decodeName } from "../../host/sys/file_events/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";

const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;
const OWNER_READ_BIT = 0o400;
/** The next backup has to list each folder. */
const FOLDER_READ_BITS = 0o500;
/** The largest timestamp that a `Date` can hold. */
const TIME_MAX = 8.64e15;
/** Each page of zeros becomes a hole, also in a backup that has written its zeros out. */
const PAGE_BYTES = 4 * KIB;

/** The facts that a backup records about itself. */
export interface UnpackedBackup extends BackupHead {
  /** Why a service may not start from its files, by service. */
  readonly doubts: ReadonlyMap<string, string>;
}

/** Throws unless the file at `path` is a backup with a known version and a correct checksum. */
export async function checkBackup(path: string): Promise<void> {
  const file = Bun.file(path);
  const beginning = await file.slice(0, 2 * FIRST_LINE.length).text();
  const [line, version] = FIRST_LINE_PATTERN.exec(beginning) ?? [];
  if (line === undefined) throw unusableBackup("it is not a Cell backup");
  if (![FIRST_LINE, FIRST_LINE_WITH_HOLES, FIRST_LINE_WITH_LINKS].includes(line)) {
    throw new CellError(
      "FAILED_PRECONDITION",
      `the format of the backup is ${version}, which this version of cell does not know: use a newer one`,
    );
  }
  const end = file.size - DIGEST_BYTES;
  const hash = new Bun.CryptoHasher("sha256").update(FIRST_LINE);
  for await (const chunk of file.slice(line.length, Math.max(end, line.length)).stream()) hash.update(chunk);
  if (line !== FIRST_LINE) hash.update(line);
  const digest = await file.slice(end).bytes();
  if (Buffer.compare(hash.digest(), digest) !== 0) throw unusableBackup("it was cut off, or changed since");
}

/** Unpacks a verified backup into the empty `folder`, and syncs its files. */
export async function unpackBackup(path: string, folder: string): Promise<UnpackedBackup> {
  const file = Bun.file(path);
  const content = file.slice(FIRST_LINE.length, file.size - DIGEST_BYTES).stream();
  await using reader = new ArchiveReader(content, undefined, {
    attempt: "reading the backup",
    advice: "Nothing was changed.",
  });
  const head = headOf(await reader.whole("its head", HEAD_BYTES_MAX));
  const doubts = new Map<string, string>();
  const links = new Map<Buffer, string>();
  const folderModes = new Map<Buffer, number>();
  using writer = new FolderWriter(folder);
  for (;;) {
    const bytes = await reader.whole("the head of a file", HEAD_BYTES_MAX);
    if (bytes.length === 0) break;
    const entry = entryOf(bytes);
    const pathBytes = Buffer.from(entry.path, entry.encoding);
    const target = Buffer.concat([Buffer.from(`${folder}/`), pathBytes]);
    const needed = entry.kind === "folder" ? target : target.subarray(0, target.lastIndexOf("/"));
    mkdirSync(needed, { recursive: true, mode: FOLDER_MODE });
    if (entry.kind === "file") await writeFile(reader, entry, target);
    if (!isUnreadableFile(entry)) await writer.markUnsynced([{ kind: entry.kind, path: decodeName(pathBytes) }]);
    if (entry.kind === "link") links.set(target, entry.target!);
    if (entry.kind === "folder" && isServiceFile(entry.path)) folderModes.set(target, entry.mode);
    if (entry.doubt !== undefined) doubts.set(basename(entry.path), entry.doubt);
  }
  await reader.end();
  // The links come last, when all their folders exist, so that nothing is created through one.
  for (const [path, target] of links) symlinkSync(Buffer.from(target, "latin1"), path);
  // A sync after each file would flush the drive once for each.
  await writer.sync();
  // A folder may lose its write permission only when it is filled.
  for (const [path, mode] of folderModes) chmodSync(path, mode | FOLDER_READ_BITS);
  return { ...head, doubts };
}

/** Extracts one file. It never overwrites a file, and follows no link, because none exists yet. */
async function writeFile(reader: ArchiveReader, entry: EntryHead, target: Buffer): Promise<void> {
  const { path, mode, modifiedAt } = entry;
  const fd = openSync(target, "wx", FILE_MODE);
  using _ = ownedFile(fd);
  let size = 0;
  for (let length; (length = await reader.length(path, HOLE_BASE + CONTENT_BYTES_MAX)) > 0;) {
    if (length > HOLE_BASE) size += length - HOLE_BASE;
    else if (length <= CONTENT_BYTES_MAX) {
      writeWithoutZeros(fd, Buffer.concat(await Array.fromAsync(reader.chunks(path, length))), size);
      size += length;
    } else throw unusableBackup(`a part of ${path} has ${length} bytes`);
  }
  // A hole at the end has not extended the file.
  ftruncateSync(fd, size);
  futimesSync(fd, modifiedAt / 1000, modifiedAt / 1000);
  fchmodSync(fd, mode);
  if (isUnreadableFile(entry)) fsyncSync(fd);
}

/** Whether a file's owner cannot open it again, so that it has to be synced before it is closed. */
function isUnreadableFile({ kind, mode }: EntryHead): boolean {
  return kind === "file" && (mode & OWNER_READ_BIT) === 0;
}

function writeWithoutZeros(fd: number, part: Uint8Array, offset: number): void {
  for (const { bytes, start, areZeros } of runsOf(part, PAGE_BYTES)) {
    if (areZeros) continue;
    for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at, bytes.length - at, offset + start + at);
  }
}

function headOf(bytes: Uint8Array): BackupHead {
  const { node, createdAt, marksDoubts } = parse(bytes);
  if (typeof node === "string" && isTime(createdAt)) return { node, createdAt, marksDoubts: marksDoubts === true };
  throw unusableBackup("its header is not valid");
}

function entryOf(bytes: Uint8Array): EntryHead {
  const head = parse(bytes);
  const { path: place, encoding, kind, mode, modifiedAt, doubt, target } = head;
  // Only a service's own files may be links, since the agent follows those of the other stores.
  const isLink = kind === "link" && typeof target === "string" && /^[^\0]+$/.test(target) &&
    isServiceFile(String(place));
  const isKnown = (kind === "file" || kind === "folder" || isLink) && typeof mode === "number" && isTime(modifiedAt);
  // A character above 0xff would be truncated to one byte, which could be a slash.
  const isEncoded = (text: string) => encoding === undefined || (encoding === "latin1" && /^[\0-\xff]*$/.test(text));
  if (typeof place === "string" && isPlace(place) && isEncoded(place) && isKnown) {
    const optional = { ...encoding === "latin1" && { encoding } as const, ...typeof doubt === "string" && { doubt } };
    return { path: place, ...optional, ...isLink && { target }, kind, mode: savedMode(place, mode), modifiedAt };
  }
  throw unusableBackup(`it has a path that does not belong in a home: ${JSON.stringify(head).slice(0, 200)}`);
}

/** Whether a path belongs to one of the stores and cannot escape it. */
function isPlace(path: string): boolean {
  const [first = "", ...others] = path.split("/");
  const isName = (name: string) => !["", ".", ".."].includes(name) && !name.includes("\0");
  return STORES.some(({ names }) => names.includes(first)) && others.every(isName);
}

function isTime(value: unknown): value is number {
  return typeof value === "number" && Math.abs(value) <= TIME_MAX;
}

function parse(bytes: Uint8Array): { readonly [key: string]: unknown } {
  const value: unknown = orElse(() => JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes)), undefined);
  if (typeof value === "object" && value !== null) return value as { [key: string]: unknown };
  throw unusableBackup("a part of it is not JSON");
}
