import { closeSync, existsSync, fstatSync } from "node:fs";
import { closingOnFailure, unlessReadOnly } from "../../sys/mod.ts";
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
  /** The name of the service. */
  readonly name: string;
  /** The claimed id: "hello@2" for a deployed instance, or else the service's name. */
  readonly instance: string;
  /** The instance number, if this is a deployed instance. */
  readonly number: number | undefined;
  /** The species and release, if this is a deployed instance. */
  readonly origin: InstanceOrigin | undefined;
  /** The path of the socket on which the owner listens. */
  readonly socket: string;
  /** The locked file: a child process that inherits it holds the name too. */
  readonly lockFd: number;
  /** For the agent: records in the lock file whether its network is on, so that other processes need not call it. */
  setOnline(isOnline: boolean): void;
  /** Records in the lock file why the service is down until its source file changes. Undefined clears the reason. */
  setBroken(why: string | undefined): void;
  /** Checks whether other processes can still find this claim. */
  state(): ClaimState;
  /** Takes the name again after its files were removed. False when another process has it. */
  retake(): boolean;
  /** Removes the socket and gives the name up. */
  release(): void;
}

/** The state of this process's claim, as other processes see it. */
export type ClaimState =
  /** This process's lock and a socket are in place. */
  | "held"
  /** The lock file or the socket is missing, because `run/` was emptied. */
  | "removed"
  /** A sandboxed worker's own folder was removed with `run/`, and the worker cannot see a new one. */
  | "cut off"
  /** Another process holds the lock. */
  | "taken"
  /** The home was deleted. Another folder may now be at its path. */
  | "gone"
  /** The home was moved to another path. */
  | "moved"
  /** The home's file system is no longer mounted. */
  | "unmounted";

/** The details that a deployed instance records in its lock file. */
export interface InstanceOrigin {
  /** The fingerprint of the instance's schema. */
  readonly species: string;
  /** The number of the release that the instance runs. */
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
  /**
   * Removes this process's instance marker (`markProcess`). A process that inherited the lock needs a marker, because
   * the lock file has its parent's pid.
   */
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
      // Treat a failing file system like an unmounted one.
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
    // On failure, close the new lock, which would otherwise look like another process's lock.
    closingOnFailure(lockFd, () => signLock(lockFd, readRecord(this.#lockFd) ?? { pid: process.pid }));
    closeSync(this.#lockFd);
    this.#lockFd = lockFd;
    this.ownership = "owned";
    return true;
  }

  release(): void {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    // Remove the files only if the lock file is still ours. `run/` may have been emptied, and another process may have
    // taken the name since.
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
