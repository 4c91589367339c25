import { existsSync, readdirSync } from "node:fs";
import { CellError, errorCode } from "../../../base/mod.ts";
import { existingRunDirectory } from "../home_paths.ts";
import { compareInstances, formatInstanceId, type InstanceId, isStandIn, parseInstanceId } from "./instance_id.ts";
import { type LockRecord, namePaths, openLocked, readRecord, recordOf, removeStaleFiles } from "./name_lock.ts";
import { markOf } from "./process_instance_marker.ts";
import { FolderScanCache, ownedFile } from "../../sys/mod.ts";

const LOCK_EXTENSION = ".lock";
/** The errors which mean that a file is not one of this user's locks: another user's file, a directory or a symlink. */
const FOREIGN: ReadonlySet<unknown> = new Set(["EACCES", "EPERM", "EISDIR", "ELOOP"]);

/** The agent looks names up for each connection, and listing the files of 200 services takes milliseconds. */
const listings = new FolderScanCache<readonly InstanceId[]>();

/** A live process that holds the name of a service, or of an instance of one, on this machine. */
export interface NameOwner {
  readonly service: string;
  /** The instance id: "hello@2" for a deployed instance, "hello" for one that `cell run` started. */
  readonly instance: string;
  /** The instance number, if this is a deployed instance. */
  readonly number: number | undefined;
  /** The release number, if this is a deployed instance. */
  readonly release: number | undefined;
  /** The schema's fingerprint, if this is a deployed instance. */
  readonly species: string | undefined;
  /** The owner's process id; undefined for a moment until the owner has written it to the lock file. */
  readonly pid: number | undefined;
  readonly socket: string;
  /** Whether connections to the owner can switch to shared memory. */
  readonly sharesMemory: boolean;
  /** For the agent: whether its network is on; undefined while it is starting. */
  readonly isOnline: boolean | undefined;
  /** The reason why the service is down until its source file changes, if it is. */
  readonly broken: string | undefined;
}

/**
 * Returns the owners of all names, sorted by service and number, and removes the files of crashed owners. Files that
 * are not this user's locks are skipped, so that they affect only their own name.
 */
export function nameOwners(): NameOwner[] {
  const run = existingRunDirectory();
  return run === undefined ? [] : heldIn(run, idsIn(run), probeUnlessForeign);
}

/** Like `nameOwners`, for one service. */
export function ownersOf(service: string): NameOwner[] {
  const run = existingRunDirectory();
  return run === undefined ? [] : heldIn(run, idsIn(run).filter((id) => id.service === service));
}

/** Returns the owner of an instance id, if any. */
export function ownerOf(id: InstanceId): NameOwner | undefined {
  const run = existingRunDirectory();
  return run === undefined ? undefined : heldIn(run, [id])[0];
}

/** Returns the instance to which a local process belongs; undefined for a command, a script or an unrelated process. */
export function instanceOfProcess(pid: number): InstanceId | undefined {
  return firstInstanceOf([pid]);
}

/** Returns the instance of the first process in `pids` that belongs to one. */
export function firstInstanceOf(pids: readonly number[]): InstanceId | undefined {
  const run = existingRunDirectory();
  if (run === undefined || pids.length === 0) return undefined;
  // Filter by the pids in the files first, which is cheap. Then test the locks of the matches.
  const signed = idsIn(run).filter((id) => {
    const pid = recordOf(namePaths(run, formatInstanceId(id)).lock)?.pid;
    return pid !== undefined && pids.includes(pid);
  });
  const found = heldIn(run, signed, probeUnlessForeign);
  for (const pid of pids) {
    const names = found.filter((one) => one.pid === pid);
    // Prefer a name without an instance number. The agent's process also holds the numbered instances of its in-process
    // roles, but its calls must count as the agent's.
    const owner = names.find(({ number }) => number === undefined) ?? names[0];
    const id = owner === undefined ? markOf(pid) : { service: owner.service, number: owner.number };
    if (id !== undefined) return id;
  }
  return undefined;
}

/** The names of all services that somebody serves here, sorted. */
export function servedNames(): string[] {
  return [...new Set(nameOwners().map(({ service }) => service))];
}

/** Whether the owner has created its socket. */
export function isListening({ socket }: NameOwner): boolean {
  return existsSync(socket);
}

/** Returns the instance ids of the lock files in the run directory, held or not. Throws if it cannot be listed. */
export function idsIn(run: string): readonly InstanceId[] {
  return listings.get(run, "", () => idsOf(readdirSync(run)));
}

/** Returns the instance ids of the lock files among these file names. */
export function idsOf(files: readonly string[]): InstanceId[] {
  const names = files.filter((file) => file.endsWith(LOCK_EXTENSION));
  return names.flatMap((file) => parseInstanceId(file.slice(0, -LOCK_EXTENSION.length)) ?? []).filter((id) =>
    !isStandIn(id)
  );
}

function heldIn(run: string, ids: readonly InstanceId[], probeName = probe): NameOwner[] {
  return ids.toSorted(compareInstances).flatMap((id) => probeName(run, id) ?? []);
}

function probeUnlessForeign(run: string, id: InstanceId): NameOwner | undefined {
  try {
    return probe(run, id);
  } catch (error) {
    if (error instanceof CellError && FOREIGN.has(errorCode(error.cause))) return undefined;
    throw error;
  }
}

/** Returns the owner of a name. If there is none, removes any files of a crashed owner. */
function probe(run: string, id: InstanceId): NameOwner | undefined {
  const instance = formatInstanceId(id);
  const paths = namePaths(run, instance);
  let record: LockRecord | undefined;
  const locked = openLocked(paths.lock, "leave", (fd) => record = readRecord(fd));
  if (locked === "missing") return undefined;
  if (locked === "held") return ownerFrom(id, paths.socket, record);
  using _ = ownedFile(locked);
  removeStaleFiles(paths);
  return undefined;
}

/** An owner as its lock file describes it. */
export function ownerFrom(id: InstanceId, socket: string, record: LockRecord | undefined): NameOwner {
  const { pid, species, release, transports = [], network: isOnline, broken } = record ?? {};
  const sharesMemory = transports.includes("shm");
  return { ...id, instance: formatInstanceId(id), release, species, pid, socket, sharesMemory, isOnline, broken };
}
