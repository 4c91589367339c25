/** Finds tests by their names. All paths are relative to the root of the project, which is the working directory. */
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { SECOND } from "../../lib/base/mod.ts";

const FOLDERS = ["bench", "cmd", "lib", "scripts", "sdk", "test"];
/** The peers of the benchmarks bring tests of their own. */
const FOREIGN = /^bench\/peers\/|(?:^|\/)node_modules\//;
/** A script of this name installs what the stories in its folder and below need. */
const INSTALLER = "install_tools.ts";
/** The time of an installer without the tag `@takes N seconds`. */
const INSTALL_SECONDS = 20;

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

/** The scripts that have to run before a story, each with the milliseconds that it takes on a new machine with two cores. */
export function installersOf(story: string): Record<string, number> {
  const installers: Record<string, number> = {};
  for (let folder = dirname(story); folder !== "."; folder = dirname(folder)) {
    const path = join(folder, INSTALLER);
    if (existsSync(path)) installers[path] = installTimeOf(path);
  }
  return installers;
}

/** The milliseconds that an installer takes, by its tag. */
export function installTimeOf(installer: string): number {
  return Number(/@takes (\d+) seconds/.exec(readFileSync(installer, "utf8"))?.[1] ?? INSTALL_SECONDS) * SECOND;
}
