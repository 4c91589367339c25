import { type ExpandReport, pinsFit, reportLines } from "../lib/macros/mod.ts";
import { EXIT } from "./exit_code.ts";
import { OutcomeError } from "./outcome_error.ts";
import { selfCommand } from "./self.ts";
import { say } from "./stderr.ts";
import { warn } from "./warn.ts";

/**
 * Runs `cell expand` for a file unless its pins fit, and tells whether it did. A child does it, so that the compiler's
 * memory goes with that. Throws the child's error with its exit code.
 */
export async function expandInChild(file: string): Promise<boolean> {
  if (pinsFit([file])) return false;
  const child = Bun.spawn(selfCommand("expand", "--json", file), { stdio: ["ignore", "pipe", "pipe"] });
  const [output, words, exitCode] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited]);
  if (exitCode !== EXIT.ok) {
    const message = words.replace(/^error: /m, "").trimEnd();
    throw new OutcomeError(message || `expanding ${file}: the process ended with ${child.signalCode}`, exitCode);
  }
  const report: ExpandReport = JSON.parse(output);
  warn(report.warnings);
  for (const line of reportLines(report)) say(line);
  return true;
}
