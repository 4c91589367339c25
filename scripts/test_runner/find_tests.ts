/** Finds tests by their names. All paths are relative to the root of the project, which is the working directory. */
import { existsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";

const FOLDERS = ["bench", "cmd", "lib", "scripts", "sdk", "test"];
/** The peers of the benchmarks bring tests of their own. */
const FOREIGN = /^bench\/peers\/|(?:^|\/)node_modules\//;
/** A script of this name installs what the stories in its folder and below need. */
const INSTALLER = "install_tools.ts";

/** Every `*.test.ts` and `*.story.ts` in a folder, or the file itself. Throws if the path does not exist. */
export function testsIn(path: string): string[] {
  if (!existsSync(path)) throw new Error(`${path}: no such file or folder`);
  if (!statSync(path).isDirectory()) return /\.(test|story)\.ts$/.test(path) ? [path] : [];
  if (path === ".") return FOLDERS.flatMap(testsIn);
  const found = [...new Bun.Glob("**/*.{test,story}.ts").scanSync(path)].map((file) => join(path, file));
  return found.filter((file) => !FOREIGN.test(file));
}

/** Whether `make test` leaves this file to the long target. */
export function isStory(file: string): boolean {
  return file.endsWith(".story.ts");
}

/** Whether a file is one of `paths`, or in one of them. A path may leave out the file's extensions. */
export function isWithin(file: string, paths: readonly string[]): boolean {
  return paths.some((path) => file === path || file.startsWith(`${path}/`) || file.startsWith(`${path}.`));
}

/** The paths at which an installer for the stories among these files can be. */
export function installersOf(files: readonly string[]): string[] {
  const folders = new Set(files.filter(isStory).map((story) => dirname(story)));
  for (const folder of folders) folders.add(dirname(folder));
  return [...folders].map((folder) => join(folder, INSTALLER));
}
