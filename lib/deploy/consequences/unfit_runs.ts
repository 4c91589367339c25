/** The unfinished runs of workflows that another release could not go on with. */
import { answerWithin, CellError, counted, SECOND, toCellError } from "../../base/mod.ts";
import type { DeployPreview, Misfit } from "../../service/agent_api/mod.ts";
import { type Context, report } from "../model/mod.ts";

/** A release that hangs must not hold up its own repair for long. */
const ANSWER_MS_MAX = 20 * SECOND;

/** Describes what unfinished runs have stored and the new release lacks, a line each. Changes nothing. */
export function unfitRuns(context: Context, preview: DeployPreview): Promise<string[]> {
  return ask(context, preview, "runMisfits");
}

/** Lets the unfinished runs go on in the new release without the steps that it lacks. */
export async function acceptUnfitRuns(context: Context, preview: DeployPreview): Promise<void> {
  await ask(context, preview, "acceptRunMisfits");
}

/** The line for a misfit. */
export function misfitLine(service: string, { workflow, problem, runs }: Misfit): string {
  return `${service}.${workflow} has ${counted(runs, "unfinished run")} for which ${problem}`;
}

async function ask(
  context: Context,
  { service, nextWorkflows }: DeployPreview,
  method: "runMisfits" | "acceptRunMisfits",
): Promise<string[]> {
  if (nextWorkflows === undefined) return [];
  try {
    const misfits = await answerWithin(context.agent[method](service, nextWorkflows), ANSWER_MS_MAX, () => {
      throw new CellError("DEADLINE_EXCEEDED", "it does not answer");
    });
    return misfits.map((misfit) => misfitLine(service, misfit));
  } catch (error) {
    const why = toCellError(error).message.split("\n")[0];
    const text =
      `the runs of ${service} were not checked, so a run fails if this release lacks one of its steps: ${why}`;
    report(context, "runs-unchecked", service, text);
    return [];
  }
}
