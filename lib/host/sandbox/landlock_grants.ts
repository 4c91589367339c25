import { readdirSync, realpathSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { isHungMountPoint } from "../home/mod.ts";
import type { LandlockRules } from "../sys/mod.ts";

/** The access levels in ascending order. */
const ACCESSES = ["none", "list", "read", "write"] as const;
const UNREACHABLE = ["ENOENT", "ENOTDIR", "EACCES", "ELOOP"];

/** The access to a path and everything below it, unless a rule for a deeper path says otherwise. */
export type PathRule = readonly [path: string, access: typeof ACCESSES[number]];

type Access = PathRule[1];
type Grant = LandlockRules["grants"][number];

/**
 * Converts rules to Landlock grants. Among the rules, a deeper path overrides its parent, and a later rule overrides an
 * earlier one for the same path.
 *
 * Landlock can only add rights to deeper paths, not remove them. So a folder above a restricted path is split: each of
 * its current entries gets a grant, and the folder itself gets only the rights of the restricted path. An entry created
 * there later has no grant. Names can still be listed in a split folder, and therefore also in the restricted one.
 */
export function landlockGrants(rules: readonly PathRule[]): Grant[] {
  const accessAt = new Map(rules.map(([path, access]) => [withoutLinks(path), access]));
  const grantsAt = (path: string, inherited: Access, granted: Access): Grant[] => {
    const access = accessAt.get(path) ?? inherited;
    const prefix = path === "/" ? path : `${path}/`;
    const deeper = [...accessAt].filter(([other]) => other !== path && other.startsWith(prefix));
    const floor = deeper.reduce((least, [, other]) => rank(other) < rank(least) ? other : least, access);
    const own = floor === "none" && access !== "none" ? "list" : floor;
    const names = new Set([
      ...deeper.map(([other]) => other.slice(prefix.length).split("/")[0]!),
      ...own === access ? [] : entriesOf(path),
    ]);
    const isNew = own !== "none" && rank(own) > rank(granted);
    const below = [...names].flatMap((name) => grantsAt(prefix + name, access, isNew ? own : granted));
    return isNew ? [{ path, access: own }, ...below] : below;
  };
  return grantsAt("/", "none", "none");
}

/** Resolves the symlinks in a path, even if its last components do not exist yet. */
export function withoutLinks(path: string): string {
  if (isHungMountPoint(path)) return path;
  return tolerating(UNREACHABLE, () => realpathSync(path)) ?? join(withoutLinks(dirname(path)), basename(path));
}

function rank(access: Access): number {
  return ACCESSES.indexOf(access);
}

/**
 * Lists a folder without its symlinks. A grant on a symlink would apply to its target, which may be the restricted
 * path.
 */
function entriesOf(folder: string): string[] {
  const entries = tolerating(UNREACHABLE, () => readdirSync(folder, { withFileTypes: true })) ?? [];
  return entries.filter((entry) => !entry.isSymbolicLink()).map(({ name }) => name);
}
