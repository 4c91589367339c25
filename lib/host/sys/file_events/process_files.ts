import { closeSync, constants, openSync, readlinkSync, type Stats, statSync } from "node:fs";
import { MINUTE, MS, orElse, SECOND } from "../../../base/mod.ts";
import { namesIfReadable, textIfReadable } from "../files/read_if_readable.ts";
import { PROC, SharedLineage } from "../process/process_lineage.ts";
import { processEntry } from "../process/process_table_entry.ts";
import { ProcessTree } from "../process/process_tree.ts";
import { decodeName } from "./file_names.ts";
import { fileFunctions } from "./libc_bindings.ts";
import { pidsFrom } from "./list_new_processes.ts";

/** How long the mappings of a process are assumed to be the same while their total size is. */
const TRUSTED_MS = 2 * SECOND;
/** After a pause of this length, the known pids may belong to other processes. */
const UNUSED_MS_MAX = MINUTE;
/** No process can begin and write to a file in less time, so answers in quick succession need not look for new ones. */
const START_MS_MIN = 0.1 * MS;
const SPACE = 0x20;
const ZERO = 0x30;
/** The index of the field `data` in proc_pid_statm(5), whose first field is the total. */
const HEAP_AND_STACK = 5;
/** Matches a writable shared mapping of a file in proc_pid_maps(5). */
const MAPPING = /^\S+ .w.s \S+ (\w+):(\w+) (\d+) +(\/.*)$/gm;
const scratch = Buffer.allocUnsafeSlow(256);
const lineage = new SharedLineage({ ...PROC, pidsFrom });

/** Matches the mappings that hold no data: shared memory, and the index of a SQLite log. */
export const SHARED_MEMORY: RegExp = /^\/(?:memfd:|SYSV|dev\/zero|dev\/shm\/[^/]*$)|-shm$/;

/** A file that a process has mapped, so that it can change the file without any inotify event. */
export interface Mapping {
  /** On btrfs and overlayfs, this differs from the device that `stat` reports. */
  readonly device: number;
  readonly inode: number;
  /** The path as the process sees it. */
  readonly path: string;
}

/** A descriptor through which a process can write to a regular file. */
export interface WritableDescriptor {
  readonly file: Stats;
  /** The path as the process sees it. */
  readonly path: string;
  /** Whether every write goes to the file's end. Linux then ignores even the offset of `pwrite`. */
  readonly isAppending: boolean;
  /** Whether it is open for reading too, which a writable mapping needs. */
  readonly canMap: boolean;
}

interface Process {
  readonly pid: number;
  readonly statm: number | undefined;
  mappedPages?: number;
  mappings: readonly Mapping[];
}

/**
 * Finds the files that some processes and their descendants can write. It sees nothing of a process that hides its
 * entries in /proc.
 */
export class ProcessFiles implements Disposable {
  #loadavg: number | undefined;
  readonly #processes = new Map<number, Process>();
  #trees = new Map<number, ProcessTree>();
  /** The number of threads and the last pid at the last search. A fork changes the pid first, and the number later. */
  #tasks: string | undefined;
  #mappings: readonly Mapping[] = [];
  #reviewed = { atMs: performance.now(), pageFaults: 0 };
  #searchedAtMs = -Infinity;
  #isClosed = false;

  constructor(private readonly roots: () => readonly number[]) {}

  /**
   * Returns the writable shared mappings. Reading them is slow, so it returns the same array while no process has begun,
   * and each has mapped as many pages as before. That check takes one short read for each process.
   */
  mappings(): readonly Mapping[] {
    this.#findProcesses();
    let hasChanged = false;
    for (const process of this.#processes.values()) {
      const pages = mappedPages(process.statm);
      if (process.mappedPages === pages) continue;
      process.mappedPages = pages;
      process.mappings = mappingsOf(process.pid);
      hasChanged = true;
    }
    if (hasChanged) this.#mappings = [...this.#processes.values()].flatMap(({ mappings }) => mappings);
    return this.#mappings;
  }

  /** Lists the writable descriptors of the files whose inodes `isWanted` selects. */
  descriptors(isWanted: (inode: number) => boolean): WritableDescriptor[] {
    this.#findProcesses();
    return [...this.#processes.keys()].flatMap((pid) =>
      // The process may close a descriptor at any moment.
      namesIfReadable(`/proc/${pid}/fd`).flatMap((fd) => orElse(() => descriptorOf(pid, fd, isWanted), undefined) ?? [])
    );
  }

  /**
   * Returns a recent count of the processes' page faults. The first write through a mapping causes one, so no file needs
   * a look while the count stays the same.
   */
  pageFaults(): number {
    this.#findProcesses();
    return this.#reviewed.pageFaults;
  }

  /** Closes the processes' descriptors, and makes the next call read everything again. */
  expire(): void {
    for (const { statm } of this.#processes.values()) if (statm !== undefined) closeSync(statm);
    this.#processes.clear();
    this.#searchedAtMs = -Infinity;
    this.#tasks = undefined;
    this.#mappings = [];
  }

  [Symbol.dispose](): void {
    this.expire();
    if (this.#loadavg !== undefined && !this.#isClosed) closeSync(this.#loadavg);
    this.#isClosed = true;
  }

  #sumOfFaults(): number {
    return this.#processes.keys().reduce((sum, pid) => sum + (processEntry(pid)?.pageFaults ?? 0), 0);
  }

  /** Adds the processes that have begun. One that has ended stays until `expire`, and has no mappings. */
  #findProcesses(): void {
    const nowMs = performance.now();
    if (this.#isClosed || nowMs - this.#searchedAtMs < START_MS_MIN) return;
    const ageMs = nowMs - this.#reviewed.atMs;
    if (ageMs > UNUSED_MS_MAX) this.#trees.clear();
    if (ageMs > TRUSTED_MS) {
      const pageFaults = this.#sumOfFaults();
      if (pageFaults !== this.#reviewed.pageFaults) this.expire();
      this.#reviewed = { atMs: nowMs, pageFaults };
    }
    this.#searchedAtMs = nowMs;
    this.#loadavg ??= openIfReadable("/proc/loadavg");
    const roots = this.roots();
    const tasks = scratch.toString("latin1", 0, readLine(this.#loadavg)).split("/").at(-1)!;
    const knowsOldProcesses = this.#tasks !== undefined && roots.every((root) => this.#trees.has(root));
    if (knowsOldProcesses && tasks === this.#tasks) return;
    this.#tasks = tasks;
    this.#trees = new Map(
      roots.map((root) => [root, this.#trees.get(root) ?? ProcessTree.below(root, lineage)]),
    );
    for (const pid of this.#trees.values().flatMap((tree) => tree.pids())) {
      if (this.#processes.has(pid)) continue;
      this.#processes.set(pid, { pid, statm: openIfReadable(`/proc/${pid}/statm`), mappings: [] });
    }
  }
}

function openIfReadable(path: string): number | undefined {
  return orElse(() => openSync(path, "r"), undefined);
}

/** Reads a one-line file of /proc into `scratch`, and returns its length. That is 0 if its process has ended. */
function readLine(fd: number | undefined): number {
  return fd === undefined ? 0 : Math.max(0, fileFunctions().pread(fd, scratch, scratch.length, 0));
}

/** Returns a process's size in pages, without its heap and stack. It creates no string, since it precedes each answer. */
function mappedPages(statm: number | undefined): number {
  const length = readLine(statm);
  for (let at = 0, field = 0, value = 0, total = 0; at < length; at++) {
    if (scratch[at] !== SPACE) value = 10 * value + scratch[at]! - ZERO;
    else if (field === HEAP_AND_STACK) return total - value;
    else {
      if (field++ === 0) total = value;
      value = 0;
    }
  }
  return 0;
}

function mappingsOf(pid: number): Mapping[] {
  return Array.from((textIfReadable(`/proc/${pid}/maps`) ?? "").matchAll(MAPPING), ([, major, minor, inode, path]) => ({
    device: deviceNumber(parseInt(major!, 16), parseInt(minor!, 16)),
    inode: Number(inode),
    path: path!,
  }));
}

/** Does what makedev(3) does. */
function deviceNumber(major: number, minor: number): number {
  return (minor & 0xff) + major * 2 ** 8 + (minor >> 8) * 2 ** 20;
}

function descriptorOf(pid: number, fd: string, isWanted: (inode: number) => boolean): WritableDescriptor | undefined {
  const link = `/proc/${pid}/fd/${fd}`;
  const path = decodeName(readlinkSync(link, "buffer"));
  const file = path.startsWith("/") ? statSync(link) : undefined;
  if (!file?.isFile() || !isWanted(file.ino)) return undefined;
  const flags = parseInt(/^flags:\s(\d+)/m.exec(textIfReadable(`/proc/${pid}/fdinfo/${fd}`) ?? "")?.[1] ?? "0", 8);
  if (!(flags & (constants.O_WRONLY | constants.O_RDWR))) return undefined;
  return { file, path, isAppending: (flags & constants.O_APPEND) !== 0, canMap: (flags & constants.O_RDWR) !== 0 };
}
