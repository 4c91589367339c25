import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { home, ownLock, recordConfinement, recordedConfinement, runDirectory } from "../home/mod.ts";
import { jsonIfReadable, type ProcessIdentity, textIfReadable } from "../sys/mod.ts";
import { isWithin } from "./allowed_path_checks.ts";
import { discardTree, removeTree } from "./remove_tree.ts";
import { type SandboxPlan, serviceOfPlan } from "./sandbox_plan.ts";

/**
 * The folder with the sandboxes' private folders and records. It is inside `run/`, because their sockets are
 * hard-linked to there.
 */
export const SANDBOXES_FOLDER = ".sandboxes";
const EXTENSION = ".json";

/**
 * The record of a started sandbox, for a restarted agent. Its file is beside the worker's own folder, where the worker
 * cannot write it.
 */
export interface StoredSandbox {
  readonly plan: SandboxPlan;
  /** The process that the agent has started: bubblewrap, else the worker itself. */
  readonly launcher: ProcessIdentity;
  /** The worker process. Under bubblewrap it is known only after the worker has requested its name. */
  readonly worker?: ProcessIdentity;
  /**
   * The init process of the pid namespace, if there is one. When it exits, all processes in the namespace are killed.
   */
  readonly init?: ProcessIdentity;
  /** For `cell exec`: the instance, or the service, that no failed check restarts meanwhile. */
  readonly spares?: string | undefined;
}

/** Creates a worker's empty private folder and the lock file beside it, for one start of one instance. */
export function makeOwnFolder(): string {
  const folder = join(runDirectory(), SANDBOXES_FOLDER);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const own = mkdtempSync(`${folder}/`);
  writeFileSync(ownLock(own), "", { mode: 0o600 });
  return own;
}

/**
 * Returns the folder for the temporary files of a sandbox that has no /tmp, or runs an image. It is outside
 * `ownFolder`, because every sandbox can read that folder.
 */
export function temporaryFolderOf(ownFolder: string): string {
  return join(home(), "cache", SANDBOXES_FOLDER, basename(ownFolder));
}

/**
 * Writes or replaces a sandbox's record. It need not survive a reboot, so it is not synced. It leaves out the folders of
 * images: confined code can read the record, and the digest in such a path is enough to run the image.
 */
export function storeSandbox(sandbox: StoredSandbox): void {
  const draft = `${sandbox.plan.ownFolder}.draft`;
  const images = join(home(), "images");
  const plan = { ...sandbox.plan, read: sandbox.plan.read.filter((path) => !isWithin(path, images)) };
  writeFileSync(draft, JSON.stringify({ ...sandbox, plan, boot: bootId() }), { mode: 0o600 });
  renameSync(draft, sandbox.plan.ownFolder + EXTENSION);
}

/**
 * Removes all files of an instance's sandbox and, after the last sandbox, their folder in `run/`. Only the agent may
 * call it. A large folder, such as the changed root of an image, goes in the background.
 */
export function removeSandbox(ownFolder: string): void {
  const plan = jsonIfReadable(ownFolder + EXTENSION, ({ plan }: StoredSandbox) => plan);
  if (plan?.confined !== undefined) reviewConfinement(serviceOfPlan(plan), ownFolder);
  for (const path of filesOf(ownFolder)) discard(path);
  removeIfEmpty();
}

/**
 * Keeps a service's record of confinement as long as it has a confined sandbox besides that of `endedFolder`. The kernel
 * tells only the service of a process, so during a rollout the confined release decides for both.
 */
export function reviewConfinement(service: string, endedFolder?: string): void {
  if (recordedConfinement(service) === undefined) return;
  const stays = storedPlansOf(service).some(({ confined, ownFolder }) => confined && ownFolder !== endedFolder);
  if (!stays) recordConfinement(service, undefined);
}

/** Removes all files of a sandbox. */
export function removeSandboxFiles(ownFolder: string): void {
  for (const path of filesOf(ownFolder)) removeTree(path);
}

/**
 * Returns this home's recorded sandboxes, whether or not they still run. Records from an earlier boot are omitted,
 * because their pids and start times could match unrelated processes.
 */
export function storedSandboxes(): StoredSandbox[] {
  const thisBoot = bootId();
  const read = ({ boot = thisBoot, ...sandbox }: StoredSandbox & { boot?: string }) =>
    boot === thisBoot ? [sandbox] : [];
  // Skip unreadable records: the instance may just have ended, or a power failure may have truncated the file.
  return entries("run").filter((path) => path.endsWith(EXTENSION)).flatMap((path) => jsonIfReadable(path, read) ?? []);
}

/** The plans of the stored sandboxes of one service. */
export function storedPlansOf(service: string): SandboxPlan[] {
  return storedSandboxes().map(({ plan }) => plan).filter(({ instance }) => instance.startsWith(`${service}@`));
}

/** Removes all folders and records but those of `kept`. A path that cannot be removed stays, and is logged on stderr. */
export function removeSandboxesBut(kept: readonly StoredSandbox[]): void {
  const paths = new Set(kept.flatMap(({ plan }) => filesOf(plan.ownFolder)));
  for (const path of [...entries("run"), ...entries("cache")]) if (!paths.has(path)) discard(path);
  removeIfEmpty();
}

/** The files of one service must not stop the agent. The next agent removes any that remain. */
function discard(path: string): void {
  discardTree(path).catch((error: Error) =>
    console.error(`warn: removing ${path}, which a sandbox has left: ${error.message}`)
  );
}

/** Returns the id of the current boot; undefined if the kernel provides none. */
export function bootId(): string | undefined {
  return textIfReadable("/proc/sys/kernel/random/boot_id")?.trim();
}

/** Removes the sandboxes' folder if it is empty, so that `run/` is empty when nothing runs. */
function removeIfEmpty(): void {
  tolerating(["ENOTEMPTY", "ENOENT", "EROFS"], () => rmdirSync(join(home(), "run", SANDBOXES_FOLDER)));
}

function filesOf(ownFolder: string): string[] {
  return [ownFolder + EXTENSION, ownLock(ownFolder), temporaryFolderOf(ownFolder), ownFolder];
}

function entries(parent: "run" | "cache"): string[] {
  const folder = join(home(), parent, SANDBOXES_FOLDER);
  return existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name)) : [];
}
