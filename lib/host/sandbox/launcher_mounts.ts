/**
 * Without bubblewrap, the launcher makes the mounts of a plan, which only root may do. A user namespace would let any
 * user mount, but it breaks `sudo` and shows other users' files as those of nobody. Services turn bubblewrap off to
 * avoid just that.
 */
import { closeSync } from "node:fs";
import { SECOND } from "../../base/mod.ts";
import { packagesDirectory } from "../home/mod.ts";
import { anonymousFile, canMount, type FolderMount } from "../sys/mod.ts";
import { FIRST_FILE, type MountOrder, MOUNTS_ONLY } from "./landlock_launcher.ts";
import type { Launch } from "./sandbox_plan.ts";

const TRIAL_MS_MAX = 30 * SECOND;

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
  if (!canMount()) return false;
  const mounts = [{ source: packagesDirectory(), target: packagesDirectory() }];
  const { command, files } = withMounts(launcher, mounts, { command: ["/bin/sh", "-c", ""], env: {}, files: [] });
  try {
    const stdio = ["ignore", "ignore", "ignore", ...files] as ["ignore", "ignore", "ignore"];
    return Bun.spawnSync([...command], { cwd: "/", env: {}, stdio, timeout: TRIAL_MS_MAX }).success;
  } finally {
    for (const fd of files) closeSync(fd);
  }
}
