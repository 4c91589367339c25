/** The project's repository, and checkouts of its other commits. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** The root of the project in which the runner started. */
export const ROOT: string = join(import.meta.dir, "../..");
/** The folder for journals, measurements and checkouts. */
export const RUNS_FOLDER: string = join(ROOT, "dist/test-runs");
/** The Bun that a checkout has pinned, from the checkout's root. */
export const BUN = "node_modules/.bin/bun";

/** Installed tools and released binaries, which a checkout shares with the project. */
const CACHES = ["node_modules/.cache", "dist/released"];

/** Runs git in the working directory, and returns its output. Throws with its error message. */
export function git(...args: string[]): string {
  return execFileSync("git", args, { encoding: "utf8", stdio: "pipe", maxBuffer: Infinity }).trim();
}

/** Returns the path of a checkout of `commit` in which make has built the binary. It replaces another commit of this name. */
export function checkOut(commit: string, name: string): string {
  const folder = join(RUNS_FOLDER, name);
  const stamp = join(folder, "dist", `${commit}.ready`);
  if (existsSync(stamp)) return folder;
  console.log(`preparing a checkout of ${commit.slice(0, 8)} in ${folder}`);
  rmSync(folder, { recursive: true, force: true });
  git("clone", "--shared", "--no-checkout", ROOT, folder);
  git("-C", folder, "checkout", "--detach", commit);
  execFileSync("make", ["dist/cell"], { cwd: folder, stdio: "pipe", env: { ...process.env, MAKEFLAGS: "" } });
  for (const cache of CACHES) {
    for (const path of [join(ROOT, cache), dirname(join(folder, cache))]) mkdirSync(path, { recursive: true });
    rmSync(join(folder, cache), { recursive: true, force: true });
    symlinkSync(join(ROOT, cache), join(folder, cache));
  }
  writeFileSync(stamp, "");
  return folder;
}
