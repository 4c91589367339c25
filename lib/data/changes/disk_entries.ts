/** Operations on the entries of a folder that no program is using. They cope with any name and any mode. */
import {
  type BigIntStats,
  chmodSync,
  closeSync,
  constants,
  linkSync,
  lstatSync,
  openSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmdirSync,
  rmSync,
} from "node:fs";
import { periodicYield, succeeds, tolerating } from "../../base/mod.ts";
import { decodeName, folderEntries, setFileTime, systemPath } from "../../host/sys/file_events/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";
import type { Attributes } from "./change.ts";
import { copyWithHoles } from "./sparse_files.ts";

/** Returns a path's status, without following a link. Undefined if the path does not exist. */
export function statusOf(path: string): BigIntStats | undefined {
  return tolerating(["ENOTDIR", "ELOOP"], () => lstatSync(systemPath(path), { bigint: true, throwIfNoEntry: false }));
}

/** Lists the names in a folder. */
export function namesIn(folder: string): string[] {
  const names = readdirSync(systemPath(folder));
  if (!names.some((name) => name.includes("\ufffd"))) return names;
  return readdirSync(systemPath(folder), "buffer").map((name) => decodeName(name));
}

/** Like `namesIn`, for a folder that may be too large to list in one step. */
export function* eachNameIn(folder: string): Generator<string, void, void> {
  if (process.platform !== "linux") return yield* namesIn(folder);
  using opened = ownedFile(openSync(systemPath(folder), constants.O_RDONLY | constants.O_DIRECTORY));
  for (const { name } of folderEntries(opened.fd)) yield name;
}

/** Opens a file for reading, safely even if the program has replaced it with a link or a pipe. */
export function openToRead(path: string): Disposable & { readonly fd: number } {
  const fd = openSync(systemPath(path), constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  return { fd, [Symbol.dispose]: () => closeSync(fd) };
}

/** Reads the target of a symbolic link. */
export function linkTarget(path: string): string {
  return decodeName(readlinkSync(systemPath(path), "buffer"));
}

/** Returns a text that all hard links of a file share. A later file with the same inode number has another. */
export function identityOf({ dev, ino, birthtimeNs }: BigIntStats): string {
  return `${dev} ${ino} ${birthtimeNs}`;
}

/** Returns the attributes that a copy of an entry gets. */
export function attributesOf(found: BigIntStats): Attributes {
  return { mode: Number(found.mode) & copiedModeBits(found), modifiedNs: found.mtimeNs };
}

/** Gives an entry these attributes. Returns false if it belongs to another user, or its disk stores no attributes. */
export function setAttributes(path: string, found: BigIntStats, { mode, modifiedNs }: Attributes): boolean {
  return tolerating(["EPERM", "ENOTSUP"], () => {
    const wanted = readableMode(mode & copiedModeBits(found), found.isDirectory());
    if (!found.isSymbolicLink() && wanted !== (Number(found.mode) & 0o7777)) chmodSync(systemPath(path), wanted);
    if (modifiedNs !== found.mtimeNs) setFileTime(path, modifiedNs);
    return true;
  }) ?? false;
}

/** Adds to a mode the permissions that this process needs to verify the entry. Root needs none. */
export function readableMode(mode: number, isFolder: boolean): number {
  return process.geteuid!() === 0 ? mode : mode | (isFolder ? 0o500 : 0o400);
}

/** Lets the owner of a file or folder read and change it. */
export function makeWritable(path: string, found: BigIntStats): void {
  const mode = Number(found.mode);
  const needed = found.isDirectory() ? 0o700 : 0o600;
  if ((mode & needed) !== needed) chmodSync(systemPath(path), mode | needed);
}

/** Makes a hard link of a file, or a copy with its attributes where the disk refuses the link. */
export async function linkOrCopy(from: string, to: string): Promise<void> {
  if (!succeeds(() => linkSync(systemPath(from), systemPath(to)))) await copyWithAttributes(from, to);
}

/** Copies a file to a new path, off the event loop. */
export async function copyWithAttributes(from: string, to: string): Promise<void> {
  await copyWithHoles(systemPath(from), systemPath(to), constants.COPYFILE_EXCL);
  setAttributes(to, statusOf(to)!, attributesOf(statusOf(from)!));
}

/** Renames an entry, and keeps its attributes. A folder must be writable while it gets another parent. */
export function moveEntry(from: string, to: string): void {
  const found = statusOf(from);
  if (found?.isDirectory()) makeWritable(from, found);
  renameSync(systemPath(from), systemPath(to));
  if (found?.isDirectory()) setAttributes(to, statusOf(to)!, attributesOf(found));
}

/** Removes a path and everything below it, if it exists. */
export function removeTreeSync(path: string): void {
  for (const _ of removals(path));
}

/** Like `removeTreeSync`, but lets the event loop run meanwhile. */
export async function removeTree(path: string): Promise<void> {
  const step = periodicYield();
  for (const _ of removals(path)) await step();
}

function* removals(path: string): Generator<void, void, void> {
  const found = statusOf(path);
  if (!found?.isDirectory()) return yield rmSync(systemPath(path), { force: true });
  makeWritable(path, found);
  for (const name of namesIn(path)) yield* removals(`${path}/${name}`);
  yield rmdirSync(systemPath(path));
}

/** A copy belongs to the user who writes it, so a file must not get the bits that would run it as that user. */
function copiedModeBits(found: BigIntStats): number {
  return found.isDirectory() ? 0o7777 : 0o1777;
}
