import { closeSync, constants, fstatSync, openSync, readdirSync, readSync, rmSync, writeSync } from "node:fs";
import { dirname, join } from "node:path";
import { ByteReader, ByteWriter, CellError, LEASE_MS, tolerating } from "../../base/mod.ts";
import { isReadOnly, LockRegister, tryLockExclusive } from "../sys/mod.ts";
import { runDirectory } from "./home_paths.ts";
import { ownFolder } from "./sandbox_environment.ts";

const SUFFIX = ".permit";
const FIELDS_BYTES = 24;
const CHECKSUM_BYTES = 4;
const FILE_MODE = 0o600;
/** The mark of a sole copy follows the permit, where earlier versions do not read. It has a version and a fence. */
const MARK = { offset: FIELDS_BYTES + CHECKSUM_BYTES, bytes: 12, version: 1 } as const;
/**
 * The id and the length of a short lease follow the mark, with a version and a checksum. The permit itself then names no
 * lease, because an agent of an earlier version would renew it and count on `LEASE_MS`. That agent ends the worker at once, and takes a new lease.
 */
const SHORT_LEASE = { offset: MARK.offset + MARK.bytes, bytes: 24, version: 1 } as const;
const FILE_BYTES = SHORT_LEASE.offset + SHORT_LEASE.bytes;

/** The indexes of the registers of `SyncPermit`. They follow those of `PermitFile`. */
export const SYNC_REGISTERS = { request: 3, grant: 4 } as const;
/** The `Permit.lease` of an exempt worker whose node has no lease. No real lease has this id. */
export const NO_LEASE = 0;
/** The `untilMs` of a permit that needs no renewal, because no other node may take over. */
export const ENDLESS_MS: number = Number.MAX_SAFE_INTEGER;

/** A node's right to run the one instance of an `exactly-one` service. */
export interface Permit {
  /** The id of the lease in the store on which the permit is based. */
  readonly lease: number;
  /** The length by which the worker times its end, if it is not `LEASE_MS`. The lease is at least as long. */
  readonly leaseMs?: number;
  readonly fence: number;
  /** The worker must be dead by this time of `bootMs`; 0 once the permit is withdrawn. See also `ENDLESS_MS`. */
  readonly untilMs: number;
}

/**
 * The file `run/SERVICE.permit`, which allows this node to run an `exactly-one` service until a deadline. The agent
 * writes the permit, and a worker holds the file's lock for as long as it lives. So a node runs one worker at a time,
 * and the agent can prove that it runs none. The permit is overwritten in place, which works on a full disk.
 *
 * A renewal writes nothing to the disk: the agent publishes the new deadline in a `LockRegister` of the file. It does
 * so only while the worker acknowledges its permit in a second register, because a worker of an earlier version reads
 * only the file's bytes.
 *
 * Writes would wear out the SD card of an idle board. Turned down: a file in `/dev/shm` or `/run`, which sandboxes hide
 * and systemd may empty at logout.
 */
export class PermitFile {
  readonly #renewal: LockRegister;
  readonly #acknowledgement: LockRegister;
  readonly #followsLength: LockRegister;
  #ownAcknowledgementMs = 0;
  /**
   * The permit that the last `read` found in the file, and its latest renewed deadline. It is cached because the
   * renewal register is cleared when the agent exits.
   */
  #known: { readonly stored: Permit; readonly untilMs: number } | undefined;

  private constructor(private readonly path: string, private readonly fd: number) {
    this.#renewal = new LockRegister(fd, 0, "writer");
    this.#acknowledgement = new LockRegister(fd, 1, "reader");
    this.#followsLength = new LockRegister(fd, 2, "reader");
  }

  /** Opens the file of a service, and makes it if there is none. */
  static create(service: string): PermitFile {
    const path = permitPath(service);
    return new PermitFile(path, openSync(path, constants.O_RDWR | constants.O_CREAT, FILE_MODE));
  }

  /** Opens a service's permit file; undefined if there is none. A sandboxed worker can only read and lock it. */
  static open(service: string): PermitFile | undefined {
    const path = permitPath(service);
    return tolerating(["ENOENT"], () => new PermitFile(path, openSync(path, ownFolder() === undefined ? "r+" : "r")));
  }

  /** Returns the services that have a permit file. */
  static services(): string[] {
    return readdirSync(runDirectory()).filter((name) => name.endsWith(SUFFIX)).map((name) =>
      name.slice(0, -SUFFIX.length)
    );
  }

  /**
   * Marks this node's copy of the data as the only one that the writes of the worker with `fence` need; undefined removes
   * the mark. The mark outlasts the agent. Throws if the file cannot be written.
   */
  static setSoleCopy(service: string, fence: number | undefined): void {
    using file = PermitFile.open(service);
    if (file === undefined) return;
    const mark = fence === undefined ? new Uint8Array(MARK.bytes) : markOf(fence);
    if (!file.#hasMark(mark)) writeSync(file.fd, mark, 0, MARK.bytes, MARK.offset);
  }

  /**
   * Whether the worker with `fence` may confirm its writes without the agent. The permit must be endless too, because an
   * agent of an earlier version would leave the mark in place.
   */
  static isSoleCopy(service: string, fence: number): boolean {
    using file = PermitFile.open(service);
    if (file === undefined) return false;
    const permit = file.#readStored();
    return permit?.fence === fence && permit.untilMs === ENDLESS_MS && file.#hasMark(markOf(fence));
  }

  /** Whether the file was deleted, so that its lock no longer excludes a second worker. */
  get isRemoved(): boolean {
    return fstatSync(this.fd).nlink === 0;
  }

  /** The permit with its latest renewal. Undefined before the first write, and in the middle of one. */
  read(): Permit | undefined {
    const stored = this.#readStored();
    if (stored === undefined || stored.untilMs === 0) return stored;
    const knownMs = Bun.deepEquals(stored, this.#known?.stored) ? this.#known!.untilMs : stored.untilMs;
    const renewedMs = this.#renewal.read();
    // Read the file again before trusting a later deadline. If the agent has written a new permit meanwhile, that
    // deadline may belong to another lease.
    if (renewedMs > knownMs && !Bun.deepEquals(stored, this.#readStored())) return undefined;
    this.#known = { stored, untilMs: Math.max(knownMs, renewedMs) };
    return { ...stored, untilMs: this.#known.untilMs };
  }

  /** Called by the worker to tell the agent until when it relies on the permit. False if the system cannot tell it. */
  acknowledge(untilMs: number): boolean {
    if (untilMs < this.#ownAcknowledgementMs) this.#acknowledgement.clear();
    this.#ownAcknowledgementMs = untilMs;
    return this.#acknowledgement.raise(untilMs);
  }

  /**
   * Returns the time until which the running worker relies on the permit (see `acknowledge`); 0 if no worker has given
   * one.
   */
  acknowledgedMs(): number {
    return this.#acknowledgement.read();
  }

  /** Called by a worker that follows changes of `Permit.leaseMs`. One of the previous release reads it only once. */
  followLength(): void {
    this.#followsLength.raise(1);
  }

  /** Whether the running worker has called `followLength`. */
  isLengthFollowed(): boolean {
    return this.#followsLength.read() > 0;
  }

  /**
   * Extends the permit's deadline without writing to the disk. Returns false if the caller must use `writeRenewal`
   * instead, or if that would throw.
   */
  tryRenew(untilMs: number): boolean {
    if (this.acknowledgedMs() === 0 || this.isRemoved || isReadOnly(dirname(this.path))) return false;
    return this.#renewal.raise(Math.floor(untilMs));
  }

  #hasMark(mark: Uint8Array): boolean {
    const stored = Buffer.alloc(MARK.bytes);
    readSync(this.fd, stored, 0, MARK.bytes, MARK.offset);
    return stored.equals(mark);
  }

  #readStored(): Permit | undefined {
    const bytes = new Uint8Array(FILE_BYTES);
    readSync(this.fd, bytes, 0, bytes.length, 0);
    const reader = checkedReader(bytes.subarray(0, MARK.offset));
    if (reader === undefined) return undefined;
    const lease = reader.uint53("the lease");
    const permit = { lease, fence: reader.uint53("the fence"), untilMs: reader.uint53("the time") };
    const short = lease === NO_LEASE ? checkedReader(bytes.subarray(SHORT_LEASE.offset)) : undefined;
    if (short?.uint32("the version") !== SHORT_LEASE.version) return permit;
    return { ...permit, lease: short.uint53("the short lease"), leaseMs: short.uint53("its length") };
  }

  /**
   * Writes the permit. Throws FAILED_PRECONDITION if the file was removed, because its lock would no longer exclude a
   * second worker.
   */
  write(permit: Permit): void {
    this.#renewal.clear();
    this.writeRenewal(permit);
  }

  /** Like `write`, for a later deadline of the same permit. The last renewal stays valid for concurrent readers. */
  writeRenewal({ lease, leaseMs = LEASE_MS, fence, untilMs }: Permit): void {
    if (this.isRemoved) throw new CellError("FAILED_PRECONDITION", `${this.path} was removed`);
    const isShort = leaseMs !== LEASE_MS;
    // One write has all parts. A worker that saw a new lease beside the file's long past deadline would kill itself.
    const bytes = new Uint8Array(FILE_BYTES);
    readSync(this.fd, bytes, MARK.offset, MARK.bytes, MARK.offset);
    const fields = new ByteWriter().uint53(isShort ? NO_LEASE : lease).uint53(fence).uint53(Math.floor(untilMs));
    bytes.set(withChecksum(fields.finish()));
    if (isShort) {
      const short = new ByteWriter().uint32(SHORT_LEASE.version).uint53(lease).uint53(leaseMs);
      bytes.set(withChecksum(short.finish()), SHORT_LEASE.offset);
    }
    writeSync(this.fd, bytes, 0, bytes.length, 0);
  }

  /** Takes the lock until `close` or the end of this process; false while another process has it. */
  tryLock(): boolean {
    return tryLockExclusive(this.fd);
  }

  /** Deletes the file. The caller must hold the lock. */
  remove(): void {
    rmSync(this.path, { force: true });
  }

  close(): void {
    closeSync(this.fd);
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function withChecksum(fields: Uint8Array): Uint8Array {
  return new ByteWriter().raw(fields).uint32(Bun.hash.crc32(fields)).finish();
}

/** Returns a reader of the fields that `withChecksum` got; undefined if the checksum is wrong. */
function checkedReader(bytes: Uint8Array): ByteReader | undefined {
  const fields = bytes.subarray(0, -CHECKSUM_BYTES);
  const checksum = new ByteReader(bytes.subarray(-CHECKSUM_BYTES)).uint32("the checksum");
  return checksum === Bun.hash.crc32(fields) ? new ByteReader(fields) : undefined;
}

function markOf(fence: number): Uint8Array {
  return new ByteWriter().uint32(MARK.version).uint53(fence).finish();
}

/** Returns the path of a service's `PermitFile`. */
export function permitPath(service: string): string {
  return join(runDirectory(), `${service}${SUFFIX}`);
}
