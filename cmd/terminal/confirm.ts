import { CellError, UsageError } from "../../lib/base/mod.ts";
import { say } from "./stderr.ts";

/**
 * Prints the consequences of a command, and asks for confirmation unless `--yes` was given. Throws unless the answer is
 * yes.
 */
export async function confirm(consequences: string, isConfirmed: boolean | undefined): Promise<void> {
  say(consequences);
  if (isConfirmed) return;
  if (!process.stdin.isTTY) throw new UsageError("nothing was changed. To go on without a terminal, add --yes");
  if (!await isAnsweredYes("Go on?")) throw new CellError("CANCELLED", "nothing was changed");
}

/** Asks a question at the terminal. */
export async function isAnsweredYes(question: string): Promise<boolean> {
  say(`${question} [y/N]`);
  return /^y(?:es)?$/i.test((await typedLine()).trim());
}

/** Reads a line at the terminal. It uses `process.stdin`, because `console` cannot read once another prompt has used that. */
async function typedLine(): Promise<string> {
  try {
    for await (const line of process.stdin.iterator({ destroyOnReturn: false })) return String(line);
    return "";
  } finally {
    process.stdin.pause();
  }
}
