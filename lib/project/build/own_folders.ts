/** Keeps the user's own dependencies safe while a build installs those of the nodes in their place. */
import { existsSync, lstatSync, mkdirSync, readdirSync, renameSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { CellError, tolerating } from "../../base/mod.ts";
import { foldersAbove } from "../../host/file_trust/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import type { Command } from "./target_commands.ts";
import { tryLockForBuild } from "./project_mutex.ts";

const NPM_INSTALL = /\b(?:p?npm|yarn|bun)\b[^;&|]* (?:ci|i|install|focus)(?![\w:-])|\byarn(?: --\S+)*$/;
const NPM_FOLDER = / (?:--prefix|--dir|--cwd|-C)[= ]([^\s;&|]+)/;
const PIP_FOLDER = /\bpip[\d.]* (?:install|sync)\b[^;&|]* (?:--target[= ]|-t )["']?([^\s;&|"']+)/;
const SAVED_IMAGE = /\b(?:docker|podman) (?:image )?save\b[^;&|]* (?:-o |--output[= ])([^\s;&|]+\.tar)(?!\S)/;
/** The depth of a workspace such as `packages/tools/cli`. */
const WORKSPACE_DEPTH_MAX = 3;

/** Whether a command installs the dependencies of a package.json. */
export function isNpmInstall(command: Command): boolean {
  return NPM_INSTALL.test(command.join(" "));
}

/** The folder into which a command of pip or uv installs, as it is written. */
export function pipTarget(command: Command): string | undefined {
  return PIP_FOLDER.exec(command.join(" "))?.[1];
}

/**
 * Returns the folders that some commands install dependencies into. Throws INVALID_ARGUMENT if pip's target has other
 * files, which the package would then lack.
 */
export function installedFolders(folder: string, commands: readonly Command[]): string[] {
  const paths = commands.flatMap((command) => {
    const text = command.join(" ");
    const target = pipTarget(command);
    const project = resolve(folder, NPM_FOLDER.exec(text)?.[1] ?? ".");
    return [
      ...isNpmInstall(command) ? moduleFolders(project) : [],
      ...target === undefined ? [] : [pipFolder(folder, target)],
      .../\buv sync\b/.test(text) ? [join(folder, ".venv")] : [],
    ];
  });
  return [...new Set(paths)];
}

/** Removes the archives that some commands save images to: `COPY . .` would put one into the next image. */
export function removeSavedImages(folder: string, commands: readonly Command[]): void {
  const names = commands.flatMap((command) => SAVED_IMAGE.exec(command.join(" "))?.[1] ?? []);
  for (const name of names) rmSync(resolve(folder, name), { force: true });
}

/**
 * Moves the folders `paths` of a project away. Disposing the result removes their replacements, and moves them back. It
 * first brings back any that a killed build has left aside. Throws ABORTED while another build has done the same.
 */
export function setAside(project: string, paths: readonly string[]): DisposableStack {
  using held = new DisposableStack();
  held.use(lockAndRecover(project, paths));
  for (const path of paths) {
    mkdirSync(dirname(placeOf(path)), { recursive: true });
    // An empty file records that the user had no such folder.
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) writeFileSync(placeOf(path), "");
    else renameSync(path, placeOf(path));
    held.defer(() => putBack(path));
  }
  return held.move();
}

/** Keeps other builds out of a project, and brings back the `paths` that are still aside. Throws like `setAside`. */
export function lockAndRecover(project: string, paths: readonly string[]): Disposable {
  using held = new DisposableStack();
  if (held.use(tryLockForBuild(project)) === undefined) {
    throw new CellError("ABORTED", `[cell] build in ${project}: another build runs there. Try again after it`);
  }
  for (const path of paths) putBack(path);
  return held.move();
}

function putBack(path: string): void {
  const place = placeOf(path);
  const found = lstatSync(place, { throwIfNoEntry: false });
  if (found === undefined) return;
  rmSync(path, { recursive: true, force: true });
  if (found.isFile() && found.size === 0) rmSync(place);
  else renameSync(place, path);
  tolerating(["ENOTEMPTY", "ENOTDIR"], () => rmdirSync(dirname(place)));
}

/** No package includes a folder `.cell`. */
function placeOf(path: string): string {
  return join(dirname(path), ".cell", `own-${basename(path)}`);
}

function pipFolder(folder: string, target: string): string {
  const path = resolve(folder, target);
  const names = (tolerating(["ENOENT"], () => readdirSync(path)) ?? []).filter((name) => !name.startsWith("."));
  const isOfPip = names.length === 0 || names.some((name) => name.endsWith(".dist-info")) || existsSync(placeOf(path));
  if (isOfPip && path.startsWith(`${folder}/`)) return path;
  throw new CellError(
    "INVALID_ARGUMENT",
    `[cell] build: --target ${target} must be a folder in ${folder} that has only installed packages`,
  );
}

/** An install in one of several workspaces changes the `node_modules` of all. */
function moduleFolders(project: string): string[] {
  const root = foldersAbove(project).find((folder) =>
    /^packages:/m.test(textIfReadable(join(folder, "pnpm-workspace.yaml")) ?? "") ||
    /"workspaces"\s*:/.test(textIfReadable(join(folder, "package.json")) ?? "")
  );
  const projects = root === undefined ? [] : projectsIn(root, WORKSPACE_DEPTH_MAX);
  return [project, ...projects].map((folder) => join(folder, "node_modules"));
}

function projectsIn(folder: string, depth: number): string[] {
  const entries = depth === 0 ? [] : tolerating(["EACCES"], () => readdirSync(folder, { withFileTypes: true })) ?? [];
  const inner = entries.filter((entry) => entry.isDirectory() && !/^(?:\.|node_modules$)/.test(entry.name))
    .flatMap(({ name }) => projectsIn(join(folder, name), depth - 1));
  return existsSync(join(folder, "package.json")) ? [folder, ...inner] : inner;
}
