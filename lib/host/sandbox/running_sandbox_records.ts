import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { home, ownLock, runDirectory } from "../home/mod.ts";
import { jsonIfReadable, textIfReadable } from "../sys/mod.ts";
import type { SandboxPlan } from "./sandbox_plan.ts";

/** In `run/`, because the socket in an own folder gets a hard link there. */
export const SANDBOXES_FOLDER = ".sandboxes";
const EXTENSION = ".json";

/** A pid, with the start time that tells its process from later ones. */
export interface StartedProcess {
  readonly pid: number;
  readonly startTicks: number | undefined;
}

/** A sandbox that was started, as a later agent finds it. The file lies beside the own folder, out of the worker's reach. */
export interface StoredSandbox {
  readonly plan: SandboxPlan;
  /** The process that the agent has started: bubblewrap, else the worker itself. */
  readonly launcher: StartedProcess;
  /** Under bubblewrap it is known once the worker has asked for its name. */
  readonly worker?: StartedProcess;
  /** The first process of the pid namespace, if there is one. Its end is the end of everything inside. */
  readonly init?: StartedProcess;
}

/** Makes an empty own folder, and the lock beside it, for one start of one instance. */
export function makeOwnFolder(): string {
  const folder = join(runDirectory(), SANDBOXES_FOLDER);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const own = mkdtempSync(`${folder}/`);
  writeFileSync(ownLock(own), "", { mode: 0o600 });
  return own;
}

/** The folder that a sandbox has as `packages/`, if its plan says so. */
export function aliasFolderOf(ownFolder: string): string {
  return `${ownFolder}.packages`;
}

/** The place of temporary files for a sandbox without a /tmp. It is not in the own folder, which every sandbox can read. */
export function temporaryFolderOf(ownFolder: string): string {
  return join(home(), "cache", SANDBOXES_FOLDER, basename(ownFolder));
}

/** Writes or replaces the record of a sandbox. It need not survive the machine, so nothing is synced. */
export function storeSandbox(sandbox: StoredSandbox): void {
  const draft = `${sandbox.plan.ownFolder}.draft`;
  writeFileSync(draft, JSON.stringify({ ...sandbox, boot: bootId() }), { mode: 0o600 });
  renameSync(draft, sandbox.plan.ownFolder + EXTENSION);
}

/** Removes all files of an instance's sandbox, and with the last one their folder in `run/`. Only the agent may. */
export function removeSandbox(ownFolder: string): void {
  removeSandboxFiles(ownFolder);
  removeIfEmpty();
}

/** Removes all files of a sandbox. */
export function removeSandboxFiles(ownFolder: string): void {
  for (const path of filesOf(ownFolder)) removeTree(path);
}

/**
 * The sandboxes of this home that have a record, whether they still run or not. Records of an earlier boot are left out:
 * pids and start times begin anew with a boot, so theirs may fit another program.
 */
export function storedSandboxes(): StoredSandbox[] {
  const thisBoot = bootId();
  const read = ({ boot = thisBoot, ...sandbox }: StoredSandbox & { boot?: string }) =>
    boot === thisBoot ? [sandbox] : [];
  // An instance may just have ended, or a loss of power may have cut its file.
  return entries("run").filter((path) => path.endsWith(EXTENSION)).flatMap((path) => jsonIfReadable(path, read) ?? []);
}

/** The plans of the stored sandboxes of one service. */
export function storedPlansOf(service: string): SandboxPlan[] {
  return storedSandboxes().map(({ plan }) => plan).filter(({ instance }) => instance.startsWith(`${service}@`));
}

/** Removes all folders and records but those of `kept`. A path that cannot be removed stays, and is logged on stderr. */
export function removeSandboxesBut(kept: readonly StoredSandbox[]): void {
  const paths = new Set(kept.flatMap(({ plan }) => filesOf(plan.ownFolder)));
  for (const path of [...entries("run"), ...entries("cache")]) {
    try {
      if (!paths.has(path)) removeTree(path);
    } catch (error) {
      // The files of one service must not keep the agent from starting.
      console.error(`warn: removing ${path}, which a sandbox has left: ${(error as Error).message}`);
    }
  }
  removeIfEmpty();
}

/** Undefined where the kernel does not tell. */
function bootId(): string | undefined {
  return textIfReadable("/proc/sys/kernel/random/boot_id")?.trim();
}

/** A service may leave folders that are read-only, as Go's module cache does. */
function removeTree(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true });
  } catch {
    openFolders(Buffer.from(path));
    rmSync(path, { recursive: true, force: true });
  }
}

/** Follows no link. Paths are bytes, because a name need not be UTF-8. */
function openFolders(path: Buffer): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  chmodSync(path, 0o700);
  for (const name of readdirSync(path, { encoding: "buffer" })) {
    openFolders(Buffer.concat([path, Buffer.from("/"), name]));
  }
}

/** `run/` is empty when nothing runs. */
function removeIfEmpty(): void {
  tolerating(["ENOTEMPTY", "ENOENT", "EROFS"], () => rmdirSync(join(home(), "run", SANDBOXES_FOLDER)));
}

function filesOf(ownFolder: string): string[] {
  return [ownFolder + EXTENSION, ownLock(ownFolder), aliasFolderOf(ownFolder), temporaryFolderOf(ownFolder), ownFolder];
}

function entries(parent: "run" | "cache"): string[] {
  const folder = join(home(), parent, SANDBOXES_FOLDER);
  return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
}
