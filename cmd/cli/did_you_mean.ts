import { didYouMean } from "../../lib/base/mod.ts";

/** Groups of synonyms from other tools. Each group contains at least one word that Cell uses. */
const SAME: readonly (readonly string[])[] = [
  ["ls", "list", "ps"],
  ["rm", "del", "delete", "remove", "uninstall", "revoke"],
  ["put", "set", "write"],
  ["run", "serve"],
  ["run", "start", "up"],
  ["stop", "kill", "down"],
  ["call", "exec", "invoke"],
  ["members", "nodes", "node"],
  ["describe", "inspect", "show"],
  ["deploy", "install", "publish"],
  ["--version", "version"],
];

/**
 * Returns a hint such as " Did you mean rm?" with the synonyms of `word` in `ours`, or else with similar spellings.
 * Returns "" if there are none.
 */
export function didYouMeanWord(word: string, ours: readonly string[]): string {
  const same = new Set(SAME.filter((group) => group.includes(word.toLowerCase())).flat());
  const meant = ours.filter((candidate) => same.has(candidate));
  return meant.length === 0 ? didYouMean(word, ours) : ` Did you mean ${meant.join(" or ")}?`;
}
