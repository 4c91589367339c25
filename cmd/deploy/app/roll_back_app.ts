import { counted, OutcomeError } from "../../../lib/base/mod.ts";
import { executeRollback, planRollback, reverseSteps, scopedName } from "../../../lib/deploy/app/mod.ts";
import { readAppName } from "../../../lib/project/app/mod.ts";
import { connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import { EXIT } from "../../command/exit_code.ts";
import { printingContext } from "../../deploy_output/print_event.ts";
import { confirm } from "../../terminal/confirm.ts";
import { say } from "../../terminal/stderr.ts";
import { printJson } from "../../terminal/stdout.ts";
import { confirmDiscard } from "../confirm_discard.ts";

/** `cell rollback` of an application's folder: undoes the last deploy that has changed something. A second run changes nothing. */
export async function rollBackApp(
  path: string,
  { dryRun, yes, json }: { dryRun?: true; yes?: true; json?: true },
): Promise<void> {
  const app = scopedName(readAppName(path));
  await using agent = await connectToAgent();
  const context = printingContext(agent);
  await using planned = await planRollback(context, app, dryRun === true, (text) => confirm(text, yes));
  const { changed, removed } = planned;
  const replaced = changed.flatMap(({ service, releaseBefore: to }) => to === null ? [] : { service, to });
  await confirmDiscard(context, replaced, yes === true || dryRun === true);
  const steps = reverseSteps(changed);
  const targets = new Map(changed.map(({ service, releaseBefore }) => [service, releaseBefore]));
  const label = (name: string) => `${name} (${targets.get(name) === null ? "stop" : `release ${targets.get(name)}`})`;
  say(`${app}: ${counted(changed.length, "service")} to roll back`);
  for (const [index, step] of steps.entries()) say(`  ${index + 1}. ${step.map(label).join(", ")}`);
  const failures = await executeRollback(context, planned);
  const services = [...targets].map(([service, again]) => ({ service, again }));
  if (json) {
    await printJson({ app, dryRun: dryRun === true, steps, services, removed, failures: Object.fromEntries(failures) });
  }
  if (failures.size > 0) {
    throw new OutcomeError([`${app} is rolled back only in part:`, ...failures.values()].join("\n"), EXIT.failed);
  }
  if (!dryRun) say(`${app} is as before its last deploy`);
}
