import { notStartedError } from "./errors.ts";

/** The versions of Cell. Keys, methods between agents and types of extensions name the first that understands them. */
export const CELL_VERSIONS = ["0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0"] as const;

/** A released version of Cell, or this one. */
export type CellVersion = typeof CELL_VERSIONS[number];

/** The phrase after the name of a node whose version lacks a feature. */
export function tooOldFor(feature: string): string {
  return `runs a cell that is too old for ${feature}`;
}

/** Whether a node's version is from before `since`. */
export function isOlderThan(version: string, since: CellVersion): boolean {
  return Bun.semver.satisfies(version, `<${since}`);
}

/** Throws FAILED_PRECONDITION, and names the first node whose version is from before a feature. */
export function assertNodesHave(
  feature: string,
  since: CellVersion,
  nodes: readonly { readonly name: string; readonly version: string }[],
): void {
  const older = nodes.find(({ version }) => isOlderThan(version, since));
  if (older) throw notStartedError("FAILED_PRECONDITION", `node ${older.name} ${tooOldFor(feature)}: run cell upgrade`);
}
