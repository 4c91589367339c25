/**
 * Without bubblewrap, the launcher makes the mounts of a plan. A normal user needs a user namespace for that, which
 * breaks `sudo`. Landlock does so anyway, but a service without a sandbox gets no such namespace.
 */
import { closeSync, existsSync } from "node:fs";
import { SECOND } from "../../base/mod.ts";
import { packagesDirectory } from "../home/mod.ts";
import { anonymousFile, canMount, effectiveUserId, type FolderMount, passesOnLowPorts } from "../sys/mod.ts";
import { isWithin } from "./allowed_path_checks.ts";
import { FIRST_FILE, type MountOrder, MOUNTS_ONLY } from "./landlock_launcher.ts";
import type { ChosenSandbox } from "./choose_sandbox.ts";
import type { Launch } from "./sandbox_plan.ts";
import { sshSettingsOfRoot } from "./ssh_settings.ts";

const TRIAL_MS_MAX = 30 * SECOND;
/** The launcher cannot enter a user namespace by itself, because it has several threads. */
const UNSHARE = "/usr/bin/unshare";

/** The command of a launcher that has the capability to mount. */
export function mountingLauncher(launcher: readonly string[]): readonly string[] {
  if (canMount()) return launcher;
  return [UNSHARE, "--map-current-user", "--keep-caps", "--mount", "--propagation=unchanged", ...launcher];
}

/**
 * Whether `mountingLauncher` takes nothing from a worker. In a user namespace it would lose its capabilities, and ssh
 * would refuse the settings that belong to root.
 */
export function mayLauncherMount({ level, view, settings: { read } }: ChosenSandbox): boolean {
  if (canMount()) return true;
  if (level !== "landlock" || effectiveUserId() === 0 || !existsSync(UNSHARE)) return false;
  const ofSsh = [...sshSettingsOfRoot().keys()];
  if (view === "machine") return ofSsh.length === 0 && !passesOnLowPorts();
  return !ofSsh.some((file) => read.some((path) => isWithin(file, path)));
}

/** The launch that runs `worker` with `mounts` and without a sandbox. `launcher` is the command that calls `launchConfined`. */
export function withMounts(launcher: readonly string[], mounts: readonly FolderMount[], worker: Launch): Launch {
  const order: MountOrder = { mounts, env: worker.env };
  return {
    command: [...launcher, MOUNTS_ONLY, String(FIRST_FILE + worker.files.length), ...worker.command],
    env: {},
    files: [...worker.files, anonymousFile(JSON.stringify(order))],
  };
}

/** Tries whether the launcher can mount. The capability is not enough: the kernel or a security module may refuse. */
export function canLauncherMount(launcher: readonly string[]): boolean {
  const mounts = [{ source: packagesDirectory(), target: packagesDirectory() }];
  const { command, files } = withMounts(mountingLauncher(launcher), mounts, {
    command: ["/bin/sh", "-c", ""],
    env: {},
    files: [],
  });
  try {
    const stdio = ["ignore", "ignore", "ignore", ...files] as ["ignore", "ignore", "ignore"];
    return Bun.spawnSync([...command], { cwd: "/", env: {}, stdio, timeout: TRIAL_MS_MAX }).success;
  } finally {
    for (const fd of files) closeSync(fd);
  }
}
