import type { DeployPreview } from "../../service/agent_api/mod.ts";
import { leftDatabase, rollbackOpenings, unfitRuns } from "../consequences/mod.ts";
import type { Context } from "../model/mod.ts";

/** Shows what a rollback would open or break, and throws unless the user agrees. */
export type ConfirmRollback = (consequences: string) => Promise<void>;

/**
 * Calls `confirm` if the rollback of this preview opens something that the agent cannot keep closed, or has other
 * `consequences`. Unlike a deploy, a rollback shows its user no `cell.toml`, and a warning would come too late.
 */
export async function confirmIfHarmful(
  preview: DeployPreview,
  confirm: ConfirmRollback,
  consequences: readonly string[] = [],
): Promise<void> {
  const lines = [...rollbackHarms(preview), ...consequences];
  if (lines.length > 0) await confirm(lines.map((line) => `${line}.`).join("\n"));
}

/** The risks of a rollback, as far as its preview tells: anything that it opens or leaves behind. */
export function rollbackHarms(preview: DeployPreview): string[] {
  return rollbackOpenings(preview).concat(leftDatabase(preview) ?? []);
}

/** The consequences of a rollback for the unfinished runs of workflows. */
export async function runConsequences(context: Context, preview: DeployPreview): Promise<string[]> {
  const lines = await unfitRuns(context, preview);
  const outcome = "A renamed step then runs again, and the runs of a removed workflow fail. " +
    `To avoid that, let them end, or cancel them with cell runs ${preview.service} KEY --cancel`;
  return lines.length === 0 ? [] : [...lines, outcome];
}
