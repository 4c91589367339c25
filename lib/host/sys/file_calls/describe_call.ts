import { constants, openSync, readlinkSync, readSync, type Stats, statSync } from "node:fs";
import { orElse } from "../../../base/mod.ts";
import { SHARED_MEMORY } from "../file_events/mod.ts";
import { ownedFile } from "../files/owned_file.ts";
import type { Notification } from "./call_listener.ts";

const VECTOR_BYTES = 16;
const VECTORS_MAX = 1024;
const FDINFO_HEAD = /^pos:\s(\d+)\nflags:\s(\d+)\n/;
const FDINFO_HEAD_BYTES = 64;
/** The modes of fallocate(2) that leave the bytes outside its range alone: KEEP_SIZE, PUNCH_HOLE and ZERO_RANGE. */
const LOCAL_MODES = 0x1 | 0x2 | 0x10;
const RWF_DSYNC = 0x2;
const RWF_SYNC = 0x4;
const RWF_NOAPPEND = 0x20;
const scratch = Buffer.allocUnsafeSlow(VECTOR_BYTES * VECTORS_MAX);

/** The bytes that a call may overwrite. The range need not cover the bytes by which the file grows. */
interface Range {
  readonly start: number;
  readonly end: number;
  /** Whether `start` is the descriptor's position, which another thread's write may still advance. */
  readonly usesPosition?: boolean;
}

/** A call that is about to change a regular file, or to map it for writing. */
export interface FileCall extends Range {
  readonly inode: number;
  /** See `incarnationOf`. */
  readonly incarnation: number;
  /** The file's size before the call. */
  readonly size: number;
}

const NOTHING: Range = { start: 0, end: 0 };
const EVERYTHING: Range = { start: 0, end: Infinity };

/** A call that may change any part of any file. No file has its inode. */
export const UNKNOWN_WRITE: FileCall = { inode: 0, incarnation: 0, size: 0, ...EVERYTHING };

/** Returns a number that tells a file from those with the same inode on other disks, or at other times. */
export function incarnationOf({ dev, birthtimeMs }: Stats): number {
  return Bun.hash.crc32(`${dev} ${birthtimeMs}`);
}

/** Finds the effect of a waiting write or `mmap` in /proc. Returns undefined if it concerns no regular file. */
export function describeCall(notification: Notification): FileCall | undefined {
  const { thread, name, args } = notification;
  // An emptied file shows in the size before the next call, as after O_TRUNC.
  if (name === "truncate") return args[1] === 0n ? undefined : UNKNOWN_WRITE;
  const fd = descriptorOf(notification);
  const link = `/proc/${thread}/fd/${fd}`;
  // A process that is not dumpable hides its descriptors, and with the mount option hidepid its whole folder.
  const file = orElse(() => statSync(link, { throwIfNoEntry: false }) ?? statSync(`/proc/${thread}/fd`), undefined);
  if (file === undefined) return UNKNOWN_WRITE;
  if (!file.isFile()) return undefined;
  if (name === "mmap" && SHARED_MEMORY.test(orElse(() => readlinkSync(link), ""))) return undefined;
  const range = orElse(() => rangeOf(notification, `/proc/${thread}/fdinfo/${fd}`, file.size), EVERYTHING);
  return { inode: file.ino, incarnation: incarnationOf(file), size: file.size, ...range };
}

/** Whether a waiting write is durable when it returns. True if its descriptor is hidden. */
export function mayBeSynchronous(notification: Notification): boolean {
  const { thread, name, args } = notification;
  if (name === "truncate") return false;
  if (name === "pwritev2" && Number(BigInt.asUintN(32, args[5]!)) & (RWF_DSYNC | RWF_SYNC)) return true;
  const fdinfo = `/proc/${thread}/fdinfo/${descriptorOf(notification)}`;
  // O_SYNC includes the bit of O_DSYNC.
  return orElse(() => (readFdinfo(fdinfo).flags & constants.O_DSYNC) !== 0, true);
}

/** Returns the descriptor of the file that a call changes. */
function descriptorOf({ name, args }: Notification): bigint {
  return BigInt.asIntN(32, args[name === "mmap" ? 4 : name === "splice" || name === "copy_file_range" ? 2 : 0]!);
}

function rangeOf({ thread, name, args }: Notification, fdinfo: string, size: number): Range {
  const argument = (index: number): number => Number(args[index]);
  const vectorBytes = (): number => orElse(() => sumOfVectors(thread, argument(1), argument(2)), Infinity);
  switch (name) {
    case "write":
      return atPosition(fdinfo, argument(2));
    case "writev":
      return atPosition(fdinfo, vectorBytes());
    case "sendfile":
      return atPosition(fdinfo, argument(3));
    case "pwrite64":
      return atOffset(argument(3), argument(2));
    case "pwritev":
    case "pwritev2":
      if (argument(3) >= 0) return atOffset(argument(3), vectorBytes());
      return argument(5) & RWF_NOAPPEND ? EVERYTHING : atPosition(fdinfo, vectorBytes());
    case "splice":
    case "copy_file_range":
      return argument(3) === 0 ? atPosition(fdinfo, argument(4)) : EVERYTHING;
    case "fallocate":
      return atOffset(argument(2), argument(1) & ~LOCAL_MODES ? Infinity : argument(3));
    case "ftruncate":
      // A running write may extend the file again before any call has shown the smaller size.
      return atOffset(argument(1), Math.max(0, size - argument(1)));
    default:
      return EVERYTHING;
  }
}

/** A length is unsigned, so a negative one is huge. */
function atOffset(start: number, length: number): Range {
  return { start, end: length < 0 ? Infinity : start + length };
}

function atPosition(fdinfo: string, length: number): Range {
  const { position, flags } = readFdinfo(fdinfo);
  return flags & constants.O_APPEND ? NOTHING : { ...atOffset(position, length), usesPosition: true };
}

function readFdinfo(path: string): { position: number; flags: number } {
  const [, position, flags] = FDINFO_HEAD.exec(read(path, 0, FDINFO_HEAD_BYTES).toString("latin1"))!;
  return { position: Number(position), flags: parseInt(flags!, 8) };
}

/** Adds up the lengths in a thread's array of `struct iovec`. Throws if its memory cannot be read. */
function sumOfVectors(thread: number, address: number, count: number): number {
  const vectors = read(`/proc/${thread}/mem`, address, count * VECTOR_BYTES);
  let sum = 0;
  for (let index = 0; index < count; index++) sum += Number(vectors.readBigUInt64LE(index * VECTOR_BYTES + 8));
  return sum;
}

function read(path: string, offset: number, length: number): Buffer {
  using file = ownedFile(openSync(path, "r"));
  return scratch.subarray(0, readSync(file.fd, scratch, 0, length, offset));
}
