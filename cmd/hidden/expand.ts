import { toCellError } from "../../lib/base/mod.ts";
import { expand } from "../../lib/project/macros/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import type { ExpandOutcome } from "../run/expand_in_child.ts";
import { printJson } from "../terminal/stdout.ts";

/**
 * `cell __expand FILE`: expands a file's macros for `cell run`. It exits when its stdin closes, which happens when the
 * parent exits.
 */
export async function main([file = ""]: string[]): Promise<void> {
  void Bun.stdin.text().then(() => process.exit(EXIT.failed));
  await printJson(await outcomeOf(file));
  process.exit(EXIT.ok);
}

async function outcomeOf(file: string): Promise<ExpandOutcome> {
  try {
    return { report: await expand([file], { isImplied: true }) };
  } catch (error) {
    const { code, message } = toCellError(error);
    return { code, message };
  }
}
