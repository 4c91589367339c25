import { closeSync, existsSync, readdirSync } from "node:fs";
import { CellError, errorCode } from "../../../base/mod.ts";
import { existingRunDirectory } from "../home_paths.ts";
import { compareInstances, formatInstanceId, type InstanceId, isStandIn, parseInstanceId } from "./instance_id.ts";
import { type LockRecord, namePaths, openLocked, readRecord, recordOf, removeStaleFiles } from "./name_lock.ts";
import { markOf } from "./process_instance_marker.ts";

const LOCK_EXTENSION = ".lock";
/** Why a file is no lock of ours: another user's, a directory, a link. */
const FOREIGN: ReadonlySet<unknown> = new Set(["EACCES", "EPERM", "EISDIR", "ELOOP"]);

/** A live process that holds the name of a service, or of an instance of one, on this machine. */
export interface NameOwner {
  readonly service: string;
  /** "hello@2" of a deployed instance, "hello" of one that `cell run` started. */
  readonly instance: string;
  /** Of a deployed instance. */
  readonly number: number | undefined;
  /** Of a deployed instance: which of the service's releases it runs. */
  readonly release: number | undefined;
  /** The fingerprint of its schema, of a deployed instance. */
  readonly species: string | undefined;
  /** Undefined in the instant before it has signed. */
  readonly pid: number | undefined;
  readonly socket: string;
  /** Whether connections to it may move into shared memory. */
  readonly sharesMemory: boolean;
  /** Of the node agent: whether it talks to other machines; undefined until it has begun. */
  readonly isOnline: boolean | undefined;
  /** Why nothing serves until the service's file changes; undefined if that is not so. */
  readonly broken: string | undefined;
}

/**
 * Everybody who holds a name, sorted by service and number. What crashed owners left behind is removed. A file that is no
 * lock of ours is left out: it is in the way of whoever wants that name, and of nobody else.
 */
export function nameOwners(): NameOwner[] {
  const run = existingRunDirectory();
  return run === undefined ? [] : heldIn(run, idsIn(run), probeUnlessForeign);
}

/** Those of `nameOwners` that are of one service. */
export function ownersOf(service: string): NameOwner[] {
  const run = existingRunDirectory();
  return run === undefined ? [] : heldIn(run, idsIn(run).filter((id) => id.service === service));
}

/** Who holds the name that `id` stands for; undefined when nobody does. */
export function ownerOf(id: InstanceId): NameOwner | undefined {
  const run = existingRunDirectory();
  return run === undefined ? undefined : heldIn(run, [id])[0];
}

/** The instance that a process of this machine is one of; undefined of a command, a script and what is no process of ours. */
export function instanceOfProcess(pid: number): InstanceId | undefined {
  return firstInstanceOf([pid]);
}

/** The instance that the first of these processes is one of that is one at all. */
export function firstInstanceOf(pids: readonly number[]): InstanceId | undefined {
  const run = existingRunDirectory();
  if (run === undefined || pids.length === 0) return undefined;
  // Reading what a file says is cheap; whether it is still true is asked of the lock.
  const signed = idsIn(run).filter((id) => {
    const pid = recordOf(namePaths(run, formatInstanceId(id)).lock)?.pid;
    return pid !== undefined && pids.includes(pid);
  });
  const found = heldIn(run, signed, probeUnlessForeign);
  for (const pid of pids) {
    const names = found.filter((one) => one.pid === pid);
    // The agent may play roles in its process, as instances of theirs; what it calls, it calls as the agent.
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

/** Whether the owner has come as far as to listen. */
export function isListening({ socket }: NameOwner): boolean {
  return existsSync(socket);
}

function idsIn(run: string): InstanceId[] {
  return idsOf(readdirSync(run));
}

/** The names that these files of the run directory are the locks of. */
export function idsOf(files: readonly string[]): InstanceId[] {
  const names = files.filter((file) => file.endsWith(LOCK_EXTENSION));
  return names.flatMap((file) => parseInstanceId(file.slice(0, -LOCK_EXTENSION.length)) ?? []).filter((id) =>
    !isStandIn(id)
  );
}

function heldIn(run: string, ids: InstanceId[], probeName = probe): NameOwner[] {
  return ids.sort(compareInstances).flatMap((id) => probeName(run, id) ?? []);
}

function probeUnlessForeign(run: string, id: InstanceId): NameOwner | undefined {
  try {
    return probe(run, id);
  } catch (error) {
    if (error instanceof CellError && FOREIGN.has(errorCode(error.cause))) return undefined;
    throw error;
  }
}

/** Who holds a name; undefined when nobody does, and then what a crashed owner left behind is removed. */
function probe(run: string, id: InstanceId): NameOwner | undefined {
  const instance = formatInstanceId(id);
  const paths = namePaths(run, instance);
  let record: LockRecord | undefined;
  const locked = openLocked(paths.lock, "leave", (fd) => record = readRecord(fd));
  if (locked === "missing") return undefined;
  if (locked === "held") return ownerFrom(id, paths.socket, record);
  try {
    removeStaleFiles(paths);
  } finally {
    closeSync(locked);
  }
  return undefined;
}

/** An owner as its lock file describes it. */
export function ownerFrom(id: InstanceId, socket: string, record: LockRecord | undefined): NameOwner {
  const { pid, species, release, transports = [], network: isOnline, broken } = record ?? {};
  const sharesMemory = transports.includes("shm");
  return { ...id, instance: formatInstanceId(id), release, species, pid, socket, sharesMemory, isOnline, broken };
}
