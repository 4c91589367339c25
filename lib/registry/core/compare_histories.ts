import { type History, sharedLines } from "./author_history.ts";

/**
 * How one history stands to another of the same author.
 * - "ahead", "behind": one is the beginning of the other.
 * - "overrules", "overruled": they part, and the authority has decided between them.
 * - "forked": they part, and nothing decides.
 */
export type Relation = "same" | "ahead" | "behind" | "overrules" | "overruled" | "forked";

/** How `offered` stands to `stored`. Only "ahead" and "overrules" let it take the place of `stored`. */
export function compareHistories(offered: History, stored: History): Relation {
  const shared = sharedLines(offered, stored);
  if (shared === stored.lines.length) return shared === offered.lines.length ? "same" : "ahead";
  if (shared === offered.lines.length) return "behind";
  if (overrules(offered, stored, shared)) return "overrules";
  return overrules(stored, offered, shared) ? "overruled" : "forked";
}

/**
 * The authority signed the first line of the branch, and nothing as late in the other branch. Without the second condition a
 * mirror could replay an abandoned `keys` line, and so undo a later one that ended a stolen key.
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
