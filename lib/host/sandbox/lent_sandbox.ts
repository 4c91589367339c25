/**
 * The sandbox of a stranger's code. It has no network, starts no process, and can write nothing on the machine's disks.
 * In place of `run/` it sees a folder with one socket, at which the agent answers only what supervision needs.
 */
import { existsSync, mkdirSync, renameSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import { home, ownLock, ownSocket, runDirectory } from "../home/mod.ts";
import { homePlaces } from "./allowed_path_checks.ts";
import { CAPSID_DEFAULTS } from "./capsid_settings.ts";
import type { ChosenSandbox } from "./choose_sandbox.ts";
import type { LentLimits } from "./lent_limits.ts";
import type { InstanceFiles } from "./plan_sandbox.ts";
import { SANDBOXES_FOLDER } from "./running_sandbox_records.ts";
import type { Confiner, SandboxPlan } from "./sandbox_plan.ts";

/** The libraries of the runtime. The rest of /usr and /etc may hold the owner's settings, and names users and hosts. */
const LIBRARIES = [
  ["/lib", "/lib64", "/usr/lib", "/usr/lib64", "/nix/store"],
  ["/etc/ld.so.cache", "/etc/ld-musl-x86_64.path", "/etc/ld-musl-aarch64.path"],
].flat();

/** Returns why this machine cannot run lent services; undefined if it can. */
export function lentSandboxProblem(bubblewrap: Confiner): string | undefined {
  const problem = bubblewrap.problem("none");
  if (problem !== undefined) return problem;
  return bubblewrap.boundsTemporaryFiles() ? undefined : "this bubblewrap is older than 0.7, and cannot bound files";
}

/** The sandbox of a lent release, whatever its package asks for. Throws FAILED_PRECONDITION without bubblewrap. */
export function chooseLentSandbox(bubblewrap: Confiner): ChosenSandbox {
  const problem = lentSandboxProblem(bubblewrap);
  if (problem !== undefined) {
    const why = `a lent service needs bubblewrap, but ${problem}. cell doctor says what adds it`;
    throw new CellError("FAILED_PRECONDITION", why);
  }
  const settings = { ...CAPSID_DEFAULTS, sandbox: "bubblewrap", network: "none" } as const;
  return { level: "bubblewrap", view: "own", isInstalled: true, settings, warnings: [] };
}

/** Creates and returns the folder that lent sandboxes see as `run/`. */
export function lentRunFolder(): string {
  const folder = join(runDirectory(), ".lent");
  // The folder is mounted read-only, so the mount points of the sandboxes' own files need a parent in it.
  mkdirSync(join(folder, SANDBOXES_FOLDER), { recursive: true, mode: 0o700 });
  return folder;
}

/** Builds the plan of a lent instance. */
export function planLentSandbox(
  limits: LentLimits,
  files: Pick<InstanceFiles, "service" | "instance" | "program" | "package" | "mounts" | "ownFolder">,
): SandboxPlan {
  return {
    instance: files.instance,
    level: "bubblewrap",
    view: "own",
    hidden: homePlaces(files.service),
    read: [...LIBRARIES.filter(existsSync), ...files.program, files.package, ownLock(files.ownFolder)],
    write: [files.ownFolder],
    ownFolder: files.ownFolder,
    ...files.mounts.length > 0 && { mounts: files.mounts },
    network: "none",
    limits: {},
    isRequired: false,
    isInstalled: true,
    lent: { ...limits, runFolder: lentRunFolder(), workFolder: join(home(), "data", files.service) },
  };
}

/**
 * Takes the only folder on a disk away from a lent worker, which has bound its socket there and has run none of the
 * service's code. The socket moves to a new folder of the same name. The sandbox keeps the removed one, in which the
 * kernel creates nothing. A watched folder would not do, since deleted files fill a disk unseen.
 */
export function sealOwnFolder(folder: string): void {
  const mounted = `${folder}.mounted`;
  renameSync(folder, mounted);
  mkdirSync(folder, { mode: 0o700 });
  tolerating(["ENOENT"], () => renameSync(ownSocket(mounted), ownSocket(folder)));
  rmdirSync(mounted);
}
