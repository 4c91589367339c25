import { join, relative, resolve } from "node:path";
import { orElse } from "../../base/mod.ts";
import { foldersAbove } from "../../host/file_trust/mod.ts";
import { valueAt } from "../../host/toml/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";

/** The search for packages ends at this depth, and after this many folders. */
const DEPTH_MAX = 4;
const FOLDERS_MAX = 5000;

/** A package of a workspace. */
export interface Member {
  readonly name: string;
  /** The absolute path of its folder. */
  readonly path: string;
  readonly hasBuild: boolean;
  /** The names of all its dependencies, also of those for development. */
  readonly needs: readonly string[];
}

/** The packages that npm, pnpm, yarn or bun install together. */
export interface Workspace {
  /** The absolute path of its top folder. */
  readonly root: string;
  /** The value of `packageManager` at the top. */
  readonly manager: string | undefined;
  /** The packages below the top. Each stands after those that it needs. */
  readonly members: readonly Member[];
  /** The packages that the one at `path` needs, also through others, in the same order. */
  usedBy(path: string): Member[];
}

/** The workspace whose top or package the project is. A malformed file counts as missing, and fails the install. */
export function workspaceOf(project: ProjectFolder): Workspace | undefined {
  const root = foldersAbove(project.path).find((folder) => patternsOf(project, folder).length > 0);
  if (root === undefined) return undefined;
  const patterns = patternsOf(project, root);
  const matches = (path: string, pattern: string): boolean =>
    new Bun.Glob(pattern.replace(/^!?(?:\.\/)?|\/$/g, "")).match(relative(root, path));
  const members = foldersBelow(project, root).filter((path) =>
    project.hasFile(join(path, "package.json")) &&
    patterns.findLast((pattern) => matches(path, pattern))?.startsWith("!") === false
  ).map((path) => memberAt(project, path));
  if (root !== project.path && !members.some(({ path }) => path === project.path)) return undefined;
  const pinned = valueAt(packageAt(project, root), ["packageManager"]);
  const isPnpm = project.hasFile(join(root, "pnpm-workspace.yaml"));
  return {
    root,
    manager: typeof pinned === "string" ? pinned : isPnpm ? "pnpm" : undefined,
    members: inOrder(members, members.map(({ name }) => name)),
    usedBy: (path) => inOrder(members.filter((one) => one.path !== path), memberAt(project, path).needs),
  };
}

/** The members with these names and all that they need, each after its dependencies. */
function inOrder(members: readonly Member[], names: readonly string[], seen = new Set<Member>()): Member[] {
  return members.filter(({ name }) => names.includes(name)).flatMap((one) => {
    if (seen.has(one)) return [];
    seen.add(one);
    return [...inOrder(members, one.needs, seen), one];
  });
}

/** The folders of the workspace's packages that the package in `folder` uses. All paths are relative to the project. */
export function usedFolders(project: ProjectFolder, folder: string): string[] {
  return workspaceOf(project)?.usedBy(resolve(project.path, folder)).map(({ path }) => relative(project.path, path)) ??
    [];
}

function patternsOf(project: ProjectFolder, folder: string): string[] {
  const ofPnpm = orElse(() => Bun.YAML.parse(project.text(join(folder, "pnpm-workspace.yaml")) ?? ""), undefined);
  const declared = packageAt(project, folder)["workspaces"];
  const list = [Object(ofPnpm).packages, declared, Object(declared).packages].find(Array.isArray) ?? [];
  return list.filter((pattern) => typeof pattern === "string");
}

function foldersBelow(project: ProjectFolder, root: string): string[] {
  const found: string[] = [];
  let level = [root];
  for (let depth = 0; depth < DEPTH_MAX && found.length < FOLDERS_MAX; depth++) {
    level = level.flatMap((folder) =>
      project.list(folder).filter((name) => !/^(?:\.|node_modules$)/.test(name)).map((name) => join(folder, name))
    ).filter((path) => project.hasFolder(path)).slice(0, FOLDERS_MAX);
    found.push(...level);
  }
  return found;
}

function memberAt(project: ProjectFolder, path: string): Member {
  const json = packageAt(project, path);
  return {
    name: typeof json["name"] === "string" ? json["name"] : path,
    path,
    hasBuild: typeof valueAt(json, ["scripts", "build"]) === "string",
    needs: ["dependencies", "devDependencies", "optionalDependencies", "peerDependencies"]
      .flatMap((key) => Object.keys(json[key] ?? {})),
  };
}

function packageAt(project: ProjectFolder, folder: string): Record<string, unknown> {
  return Object(orElse(() => JSON.parse(project.text(join(folder, "package.json")) ?? "{}"), {}));
}
