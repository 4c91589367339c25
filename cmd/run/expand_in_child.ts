import { CellError, type Code } from "../../lib/base/mod.ts";
import { type ExpandReport, pinsFit, reportLines } from "../../lib/project/macros/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** The output of `cell __expand`. */
export type ExpandOutcome = { report: ExpandReport } | { code: Code; message: string };

/**
 * Expands a file's macros unless the saved expansions (pins) are up to date, and returns whether it did. A child
 * process does the work, so that the compiler's memory is freed. Throws the child's error.
 */
export async function expandInChild(file: string): Promise<boolean> {
  if (pinsFit([file])) return false;
  const child = Bun.spawn(selfCommand("__expand", file), { env: process.env, stdio: ["pipe", "pipe", "inherit"] });
  const [output, exitCode] = await Promise.all([child.stdout.text(), child.exited]);
  if (exitCode !== EXIT.ok) {
    throw new CellError("INTERNAL", `expanding ${file}: the process ended with ${child.signalCode ?? exitCode}`);
  }
  const outcome: ExpandOutcome = JSON.parse(output);
  if (!("report" in outcome)) throw new CellError(outcome.code, outcome.message);
  warn(outcome.report.warnings);
  for (const line of reportLines(outcome.report)) say(line);
  return true;
}
