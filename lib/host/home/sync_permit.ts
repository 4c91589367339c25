import { closeSync, constants, openSync } from "node:fs";
import { CellError, orElse, SECOND, tolerating } from "../../base/mod.ts";
import { bootMs, LockRegister, ownedFile } from "../sys/mod.ts";
import { permitPath, SYNC_REGISTERS } from "./singleton_permit_file.ts";

/** How long a request or a grant lasts unless it is repeated. */
export const SYNC_PERMIT_MS: number = 3 * SECOND;

/**
 * A worker's permission to put off its syncs (`lib/data/deferral`). The worker's request and the agent's grant are
 * deadlines in `LockRegister`s of the `PermitFile`. So they write nothing to the disk, and end with their process.
 */
export class SyncPermit {
  /** Open from the first use, and in the agent only while it grants. */
  #fd: number | undefined;

  constructor(private readonly service: string) {}

  /** Whether the worker has asked lately. */
  get isAsked(): boolean {
    return this.#readAnew("request") > bootMs();
  }

  /** For the worker. */
  get isGranted(): boolean {
    return (this.#register("grant", constants.O_RDONLY)?.read() ?? 0) > bootMs();
  }

  /** For the worker. */
  ask(): void {
    this.#register("request", constants.O_RDONLY)?.raise(deadlineMs());
  }

  /** For the agent. */
  grant(): void {
    this.#register("grant", constants.O_RDWR)?.raise(deadlineMs());
  }

  /** Ends this object's grant. */
  revoke(): void {
    if (this.#fd === undefined) return;
    // A child that is being started may still have the descriptor, so the close alone would not end the lock.
    registerOf(this.#fd, "grant").clear();
    closeSync(this.#fd);
    this.#fd = undefined;
  }

  /** Throws UNAVAILABLE while any grant lasts. An earlier agent that hangs in the kernel keeps its locks. */
  assertRevoked(): void {
    if (this.#readAnew("grant") <= bootMs()) return;
    throw new CellError("UNAVAILABLE", `an earlier agent still lets ${this.service} put off its syncs`);
  }

  /** Returns undefined if the file cannot be opened. */
  #register(name: keyof typeof SYNC_REGISTERS, access: number): LockRegister | undefined {
    this.#fd ??= orElse(() => this.#open(access), undefined);
    return this.#fd === undefined ? undefined : registerOf(this.#fd, name);
  }

  /** Returns 0 without a file. */
  #readAnew(name: keyof typeof SYNC_REGISTERS): number {
    const fd = tolerating(["ENOENT"], () => this.#open(constants.O_RDONLY));
    if (fd === undefined) return 0;
    using _file = ownedFile(fd);
    return registerOf(fd, name).read();
  }

  #open(access: number): number {
    return openSync(permitPath(this.service), access);
  }
}

function deadlineMs(): number {
  return Math.floor(bootMs() + SYNC_PERMIT_MS);
}

function registerOf(fd: number, name: keyof typeof SYNC_REGISTERS): LockRegister {
  return new LockRegister(fd, SYNC_REGISTERS[name], name === "grant" ? "writer" : "reader");
}
