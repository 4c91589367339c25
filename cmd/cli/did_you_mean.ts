import { didYouMean } from "../../lib/base/mod.ts";

/** Words of other tools for the same thing. Each group has at least one of ours. */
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

/** " Did you mean rm?": the words of ours that mean the same as `word`, else those that look alike, else "". */
export function didYouMeanWord(word: string, ours: readonly string[]): string {
  const same = new Set(SAME.filter((group) => group.includes(word.toLowerCase())).flat());
  const meant = ours.filter((candidate) => same.has(candidate));
  return meant.length === 0 ? didYouMean(word, ours) : ` Did you mean ${meant.join(" or ")}?`;
}
