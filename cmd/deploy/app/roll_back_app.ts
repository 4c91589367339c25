import { CellError, counted, nameList, OutcomeError } from "../../../lib/base/mod.ts";
import { readAppName } from "../../../lib/project/app/mod.ts";
import type { AppMember } from "../../../lib/service/agent_api/mod.ts";
import { connectFleet } from "../../../lib/service/agent_client/mod.ts";
import { EXIT } from "../../command/exit_code.ts";
import { say } from "../../terminal/stderr.ts";
import { printJson } from "../../terminal/stdout.ts";
import { warn } from "../../terminal/warn.ts";
import { lossWarnings } from "../change_summary.ts";
import { lockApp } from "./app_lock.ts";
import { membersOf, scopedName } from "./app_scope.ts";
import { restoreSteps, reverseSteps } from "./restore_steps.ts";

/** `cell rollback` of an application's folder: undoes the last deploy that has changed something. A second run changes nothing. */
export async function rollBackApp(path: string, { dryRun, json }: { dryRun?: true; json?: true }): Promise<void> {
  const app = scopedName(readAppName(path));
  await using agent = await connectFleet();
  if ((await membersOf(agent, app)).length === 0) throw refusal(app, "it is not deployed");
  await using lock = dryRun ? undefined : await lockApp(agent, app);
  const members = await membersOf(agent, app);
  const last = lastDeployOf(members);
  const removed = last.filter(({ isKept, releaseBefore }) => !isKept && releaseBefore !== null).map(({ service }) =>
    service
  );
  const created = last.filter(({ isKept, releaseBefore }) => isKept && releaseBefore === null);
  if (removed.length > 0 && created.length > 0) {
    // Refuse to roll back a deploy that both removed and created services, as a rename does. The rollback would stop
    // the new service, and could not bring the old one back.
    const added = nameList(created.map(({ service }) => service));
    const why = `it would stop ${added}, and cannot bring ${
      nameList(removed)
    } back. Deploy the earlier sources instead`;
    throw refusal(app, why);
  }
  warn(removed.map((service) => `${service} was removed, and only a deploy of its source brings it back`));
  const changed = last.filter(({ isKept }) => isKept);
  const isFirst = members.every((one) => !one.isKept || (changed.includes(one) && one.releaseBefore === null));
  if (isFirst || changed.length === 0) throw refusal(app, "there is no earlier deploy to go back to");
  for (const { service, releaseBefore } of changed) {
    // This throws for a release that the cluster no longer has, before any service is rolled back.
    if (releaseBefore !== null) warn(lossWarnings(await agent.previewRollback(service, releaseBefore), undefined));
  }

  const steps = reverseSteps(changed);
  const targets = new Map(changed.map(({ service, releaseBefore }) => [service, releaseBefore]));
  const label = (name: string) => `${name} (${targets.get(name) === null ? "stop" : `release ${targets.get(name)}`})`;
  say(`${app}: ${counted(changed.length, "service")} to roll back`);
  for (const [index, step] of steps.entries()) say(`  ${index + 1}. ${step.map(label).join(", ")}`);
  let failures = new Map<string, string>();
  if (lock !== undefined) {
    await agent.finishAppDeploy(app, []);
    failures = await restoreSteps(agent, lock, changed.map((member) => ({ ...member, isPending: false })));
  }
  const services = [...targets].map(([service, again]) => ({ service, again }));
  if (json) {
    await printJson({ app, dryRun: dryRun === true, steps, services, removed, failures: Object.fromEntries(failures) });
  }
  if (failures.size > 0) {
    throw new OutcomeError([`${app} is rolled back only in part:`, ...failures.values()].join("\n"), EXIT.failed);
  }
  if (!dryRun) say(`${app} is as before its last deploy`);
}

/** Returns the services changed by an interrupted deploy, or else by the last finished deploy. */
function lastDeployOf(members: readonly AppMember[]): AppMember[] {
  const pending = members.filter(({ isPending, isKept }) => isPending && isKept);
  const latest = Math.max(1, ...members.map(({ deploy }) => deploy));
  return pending.length > 0 ? pending : members.filter(({ deploy }) => deploy === latest);
}

function refusal(app: string, why: string): CellError {
  return new CellError("NOT_FOUND", `rolling the application ${app} back: ${why}`);
}
