import { UsageError } from "../../lib/base/mod.ts";

/**
 * Whether a command line has `--json`. It reads the words instead of the parsed options, because a command can fail
 * before they are parsed. The words after `--`, and all those of `cell run`, belong to the user's program.
 */
export function asksForJson(words: readonly string[] = process.argv.slice(2)): boolean {
  const end = words.indexOf("--");
  return words[0] !== "run" && words.slice(0, end === -1 ? undefined : end).includes("--json");
}

/** Throws UsageError if Cell has taken a `--json` out of the words of the user's `program`, which would then lack it. */
export function assertOwnJson(program: readonly string[], words: readonly string[] = process.argv.slice(2)): void {
  if (!asksForJson(words) || Bun.deepEquals(words.slice(-program.length), program)) return;
  throw new UsageError("--json stands among the words of the command. Write the command after --");
}
