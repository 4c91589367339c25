import {
  accessSync,
  closeSync,
  constants,
  copyFileSync,
  linkSync,
  mkdirSync,
  openSync,
  rmSync,
  statfsSync,
  statSync,
} from "node:fs";
import { basename, dirname, join } from "node:path";
import { CellError, isDiskFull, MIB, succeeds } from "../../base/mod.ts";
import { home, writeJson } from "../../host/home/mod.ts";
import { jsonIfReadable, ownedFile, tryLockExclusive } from "../../host/sys/mod.ts";
import type { UpgradeStatus } from "../../service/agent_api/mod.ts";

/** Returns a path in the home's `upgrade` folder, and creates the folder. */
export function upgradeFile(name: "lock" | "failure.json" | "before.json" | "backup"): string {
  const folder = join(home(), "upgrade");
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  return join(folder, name);
}

/** Where a new binary waits until it is renamed to `binary`. */
export function stagedPath(binary: string): string {
  return join(dirname(binary), `.${basename(binary)}.new`);
}

/** Where the old binary stays during an upgrade. */
export function previousPath(binary: string): string {
  return `${binary}.previous`;
}

/**
 * Saves the agent's running binary at `previousPath`. After `make install`, the file at `binary` is a different one.
 */
export function keepPrevious(binary: string, running: string): void {
  rmSync(previousPath(binary), { force: true });
  if (isSameFile(binary, running)) linkSync(binary, previousPath(binary));
  else copyFileSync(running, previousPath(binary));
}

/** Throws RESOURCE_EXHAUSTED unless a new binary of `sizeBytes` fits beside `binary`, with the copy of `keepPrevious`. */
export function assertSpace(binary: string, running: string, sizeBytes: number): void {
  const { bavail, bfree, blocks, bsize } = statfsSync(dirname(binary));
  const freeBytes = (process.geteuid?.() === 0 ? bfree : bavail) * bsize;
  // Skip the check on a file system that reports a size of 0 blocks, since its free space is unknown.
  if (blocks > 0 && freeBytes < neededBytes(binary, running, sizeBytes)) throw noSpace(binary, running, sizeBytes);
}

/** Returns the "not enough space" error of `assertSpace` if `error` means a full disk; otherwise returns `error`. */
export function explainedIfFull(error: unknown, binary: string, running: string, sizeBytes: number): unknown {
  return isDiskFull(error) ? noSpace(binary, running, sizeBytes) : error;
}

function noSpace(binary: string, running: string, sizeBytes: number): CellError {
  const needed = `${Math.ceil(neededBytes(binary, running, sizeBytes) / MIB)} MiB`;
  return new CellError(
    "RESOURCE_EXHAUSTED",
    `the disk of ${dirname(binary)} is too full: the upgrade needs ${needed} there. Nothing was changed`,
  );
}

function neededBytes(binary: string, running: string, sizeBytes: number): number {
  return sizeBytes + (isSameFile(binary, running) ? 0 : statSync(running).size);
}

function isSameFile(one: string, other: string): boolean {
  const a = statSync(one);
  const b = statSync(other);
  return a.ino === b.ino && a.dev === b.dev;
}

/** Whether this user may rename a file to `binary`. */
export function isReplaceable(binary: string): boolean {
  return succeeds(() => accessSync(dirname(binary), constants.W_OK));
}

/** Takes the node's upgrade lock. A child that inherits `fd` holds it, too. Throws ALREADY_EXISTS. */
export function lockUpgrade(): Disposable & { fd: number } {
  const fd = openSync(upgradeFile("lock"), "a+", 0o600);
  if (tryLockExclusive(fd)) return ownedFile(fd);
  closeSync(fd);
  throw new CellError("ALREADY_EXISTS", "another cell upgrade is at work on this node");
}

/** Whether any process holds the upgrade lock. */
export function isUpgrading(): boolean {
  using file = ownedFile(openSync(upgradeFile("lock"), "a+", 0o600));
  return !tryLockExclusive(file.fd);
}

/** Stores the result of an upgrade; null for success. */
export function recordFailure(failure: UpgradeStatus["failure"]): void {
  if (failure === null) rmSync(upgradeFile("failure.json"), { force: true });
  else writeJson(upgradeFile("failure.json"), failure);
}

/** The value of the last `recordFailure`. */
export function lastFailure(): UpgradeStatus["failure"] {
  return jsonIfReadable(upgradeFile("failure.json"), (failure: UpgradeStatus["failure"]) => failure) ?? null;
}
