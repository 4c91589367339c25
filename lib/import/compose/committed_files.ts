import { readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { orElse } from "../../base/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";

/**
 * Whether git tracks a file of the project, so that its values are no more private than a `cell.toml`.
 *
 * This reads git's index, because git itself may run commands from a stranger's repository. It answers false for each
 * file that git ignores or does not know yet, and also for a linked worktree or a compressed index.
 */
export function isCommitted(project: ProjectFolder, file: string): boolean {
  let root = project.path;
  while (!project.hasFolder(join(root, ".git")) && !project.hasFile(join(root, ".git"))) {
    if (root === dirname(root)) return false;
    root = dirname(root);
  }
  const index = join(root, ".git/index");
  const path = Buffer.from(relative(root, resolve(project.path, file)));
  // An entry ends with the length of its path, the path, and a zero byte.
  const entry = Buffer.from([path.length >> 8, path.length & 0xff, ...path, 0]);
  return project.hasFile(index) && orElse(() => readFileSync(index).includes(entry), false);
}
