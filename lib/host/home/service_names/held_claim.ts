import { closeSync, existsSync, fstatSync } from "node:fs";
import { unlessReadOnly } from "../../sys/mod.ts";
import { homeIdentity, runDirectory } from "../home_paths.ts";
import { formatInstanceId, type InstanceId } from "./instance_id.ts";
import {
  isStillThere,
  type LockRecord,
  type NamePaths,
  openLocked,
  readRecord,
  removeSocket,
  removeStaleFiles,
  signLock,
} from "./name_lock.ts";
import { markProcess } from "./process_instance_marker.ts";

/** A name that this process holds; it is given up by `release` or by the death of the process. */
export interface Claim {
  /** The service that is served under it. */
  readonly name: string;
  /** What is held: "hello@2" for an instance that was deployed, the service's own name otherwise. */
  readonly instance: string;
  /** Of a deployed instance. */
  readonly number: number | undefined;
  /** Of a deployed instance. */
  readonly origin: InstanceOrigin | undefined;
  /** Where the owner listens. */
  readonly socket: string;
  /** The locked file: a child process that inherits it holds the name too. */
  readonly lockFd: number;
  /** Of the node agent: says in the lock file whether it talks to other machines, so that others need not ask. */
  setOnline(isOnline: boolean): void;
  /** Says in the lock file why nothing serves until the service's file changes; undefined once something may. */
  setBroken(why: string | undefined): void;
  /** What others find of the name now. */
  state(): ClaimState;
  /** Takes the name again after its files were removed. False when another process has it. */
  retake(): boolean;
  /** Removes the socket and gives the name up. */
  release(): void;
}

/** What others find of a name that this process took. */
export type ClaimState =
  /** The lock of this process, and a socket. */
  | "held"
  /** No lock, or no socket: somebody has emptied `run/`. */
  | "removed"
  /** Of a sandboxed worker: its own folder was removed with `run/`, and it cannot see a new one. */
  | "cut off"
  /** The lock of another process. */
  | "taken"
  /** No home, or another folder in its place: the one that it was taken in was removed... */
  | "gone"
  /** ...or lies somewhere else. */
  | "moved"
  /** No home, and its file system is gone as well. */
  | "unmounted";

/** What a deployed instance says of itself in its lock file. */
export interface InstanceOrigin {
  /** The fingerprint of its schema. */
  readonly species: string;
  /** Which of the service's releases it runs. */
  readonly release: number;
}

/** A name whose lock is open in this process. */
export class HeldClaim implements Claim {
  readonly name: string;
  readonly instance: string;
  readonly number: number | undefined;
  readonly socket: string;
  readonly #home = homeIdentity();
  #lockFd: number;
  #isHeld = true;
  /** The lock names the parent, who is the one to stop; this process is of the instance, too. */
  readonly #unmark: () => void;

  constructor(
    id: InstanceId,
    private readonly paths: NamePaths,
    lockFd: number,
    private ownership: "owned" | "inherited",
    readonly origin: InstanceOrigin | undefined,
  ) {
    this.name = id.service;
    this.instance = formatInstanceId(id);
    this.number = id.number;
    this.socket = paths.socket;
    this.#lockFd = lockFd;
    this.#unmark = ownership === "inherited" ? markProcess(this.instance) : () => {};
  }

  get lockFd(): number {
    return this.#lockFd;
  }

  setOnline(isOnline: boolean): void {
    this.#amend({ network: isOnline });
  }

  setBroken(why: string | undefined): void {
    this.#amend({ broken: why });
  }

  state(): ClaimState {
    try {
      if (isStillThere(this.#lockFd, this.paths.lock)) return existsSync(this.paths.socket) ? "held" : "removed";
      if (isHeldByAnother(this.paths.lock)) return "taken";
    } catch {
      // A file system that fails is away like one that is gone.
    }
    const found = homeIdentity();
    if (found.device !== this.#home.device) return "unmounted";
    if (found.inode === this.#home.inode) return "removed";
    return fstatSync(this.#lockFd).nlink === 0 ? "gone" : "moved";
  }

  retake(): boolean {
    if (isStillThere(this.#lockFd, this.paths.lock)) return true;
    runDirectory();
    const lockFd = openLocked(this.paths.lock, "create");
    if (typeof lockFd !== "number") return false;
    try {
      signLock(lockFd, readRecord(this.#lockFd) ?? { pid: process.pid });
    } catch (error) {
      // Left open, it would look like the lock of another process.
      closeSync(lockFd);
      throw error;
    }
    closeSync(this.#lockFd);
    this.#lockFd = lockFd;
    this.ownership = "owned";
    return true;
  }

  release(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    // Somebody may have emptied the directory, and a successor may have taken the name: then it is not ours to remove.
    if (isStillThere(this.#lockFd, this.paths.lock)) {
      if (this.ownership === "owned") removeStaleFiles(this.paths);
      else unlessReadOnly(() => removeSocket(this.paths.socket));
    }
    closeSync(this.#lockFd);
    this.#unmark();
  }

  #amend(changes: Partial<LockRecord>): void {
    if (!this.#isHeld) return;
    const record = readRecord(this.#lockFd);
    if (record !== undefined) unlessReadOnly(() => signLock(this.#lockFd, { ...record, ...changes }));
  }
}

function isHeldByAnother(path: string): boolean {
  const locked = openLocked(path, "leave");
  if (typeof locked === "number") closeSync(locked);
  return locked === "held";
}
