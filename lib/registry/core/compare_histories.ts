import { type History, sharedLines } from "./author_history.ts";

/**
 * How one history relates to another of the same author.
 * - "ahead", "behind": one is a prefix of the other.
 * - "overrules", "overruled": they diverge, and the authority has decided between them.
 * - "forked": they diverge, and nothing decides between them.
 */
export type Relation = "same" | "ahead" | "behind" | "overrules" | "overruled" | "forked";

/** Compares `offered` with `stored`. Only "ahead" and "overrules" allow it to replace `stored`. */
export function compareHistories(offered: History, stored: History): Relation {
  const shared = sharedLines(offered, stored);
  if (shared === stored.lines.length) return shared === offered.lines.length ? "same" : "ahead";
  if (shared === offered.lines.length) return "behind";
  if (overrules(offered, stored, shared)) return "overrules";
  return overrules(stored, offered, shared) ? "overruled" : "forked";
}

/**
 * Whether the first line of `branch` after the fork is a `keys` line, and `branch` has a later `keys` line than
 * `other`. Without the second condition, a mirror could replay an abandoned `keys` line and so undo the revocation of a
 * stolen key.
 */
function overrules(branch: History, other: History, shared: number): boolean {
  return branch.lines[shared]!.record.kind === "keys" && lastKeysMs(branch, shared) > lastKeysMs(other, shared);
}

/** The latest time of a `keys` record from the index `from` on; -Infinity if there is none. */
export function lastKeysMs({ lines }: History, from: number): number {
  return lines.slice(from).reduce(
    (latest, { record }) => record.kind === "keys" ? Math.max(latest, Date.parse(record.time)) : latest,
    -Infinity,
  );
}
