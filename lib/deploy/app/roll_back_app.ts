import { CellError, mapConcurrent, nameList } from "../../base/mod.ts";
import type { AppMember, DeployPreview } from "../../service/agent_api/mod.ts";
import { acceptUnfitRuns, brokenCallers, lossWarnings } from "../consequences/mod.ts";
import { type Context, report, SERVICES_AT_ONCE } from "../model/mod.ts";
import { confirmIfHarmful, type ConfirmRollback, rollbackHarms, runConsequences } from "../rollout/mod.ts";
import { type AppLock, lockApp } from "./app_lock.ts";
import { membersOf } from "./app_scope.ts";
import { restoreSteps } from "./restore_steps.ts";

/** The plan for undoing an application's last deploy. Disposing it releases the application's lock. */
export interface RollbackPlan extends AsyncDisposable {
  readonly app: string;
  /** The services that go back to their `releaseBefore`, or stop if they had none. */
  readonly changed: readonly AppMember[];
  /** The services that the deploy has removed. They do not come back. */
  readonly removed: readonly string[];
  /** The previews of the services whose unfinished runs do not fit their earlier release. */
  readonly withUnfitRuns: readonly DeployPreview[];
  /** Undefined in a dry run. */
  readonly lock: AppLock | undefined;
}

/** Plans to undo the last deploy that has changed something. Throws NOT_FOUND if there is no way back. */
export async function planRollback(
  context: Context,
  app: string,
  isDryRun: boolean,
  confirm: ConfirmRollback,
): Promise<RollbackPlan> {
  const { agent } = context;
  if ((await membersOf(agent, app)).length === 0) throw refusal(app, "it is not deployed");
  await using held = new AsyncDisposableStack();
  const lock = isDryRun ? undefined : held.use(await lockApp(context, app));
  const members = await membersOf(agent, app);
  const last = lastDeployOf(members);
  const removed = last.filter((one) => !one.isKept && one.releaseBefore !== null).map(({ service }) => service);
  const created = last.filter((one) => one.isKept && one.releaseBefore === null).map(({ service }) => service);
  if (removed.length > 0 && created.length > 0) {
    // Refuse to roll back a deploy that both removed and created services, as a rename does. The rollback would stop
    // the new service, and could not bring the old one back.
    const why = `it would stop ${nameList(created)}, and cannot bring ${nameList(removed)} back`;
    throw refusal(app, `${why}. Deploy the earlier sources instead`);
  }
  for (const service of removed) {
    report(context, "stays-removed", service, `${service} was removed, and only a deploy of its source brings it back`);
  }
  const changed = last.filter(({ isKept }) => isKept);
  const isFirst = members.every((one) => !one.isKept || (changed.includes(one) && one.releaseBefore === null));
  if (isFirst || changed.length === 0) throw refusal(app, "there is no earlier deploy to go back to");
  const withUnfitRuns: DeployPreview[] = [];
  // This throws for a release that the cluster no longer has, before any service is rolled back.
  const previews = await mapConcurrent(
    changed.filter(({ releaseBefore }) => releaseBefore !== null),
    SERVICES_AT_ONCE,
    ({ service, releaseBefore }) => agent.previewRollback(service, releaseBefore!),
  );
  for (const preview of previews) {
    const { service } = preview;
    const ofRuns = await runConsequences(context, preview);
    if (ofRuns.length > 0) withUnfitRuns.push(preview);
    const broken = [...await brokenCallers(context, preview, members.map((one) => one.service)), ...ofRuns];
    if (isDryRun) {
      report(context, "preview-warning", service, [...rollbackHarms(preview), ...broken, ...preview.warnings ?? []]);
    } else await confirmIfHarmful(preview, confirm, broken);
    report(context, "settings-lost", service, lossWarnings(preview, undefined));
  }
  const owned = held.move();
  return { app, changed, removed, withUnfitRuns, lock, [Symbol.asyncDispose]: () => owned.disposeAsync() };
}

/** Restores the services, except in a dry run. Returns the failure messages by service. A second run changes nothing. */
export async function executeRollback(
  context: Context,
  { app, changed, withUnfitRuns, lock }: RollbackPlan,
): Promise<Map<string, string>> {
  if (lock === undefined) return new Map();
  for (const preview of withUnfitRuns) await acceptUnfitRuns(context, preview);
  await context.agent.finishAppDeploy(app, []);
  return await restoreSteps(context, lock, changed.map((member) => ({ ...member, isPending: false })));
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
