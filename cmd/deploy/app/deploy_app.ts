import { CellError, nameList, OutcomeError, toCellError } from "../../../lib/base/mod.ts";
import { dataSettings } from "../../../lib/project/package/mod.ts";
import { type AgentClient, connectFleet, isAbsent } from "../../../lib/service/agent_client/mod.ts";
import { EXIT } from "../../command/exit_code.ts";
import { sayNextRuns } from "../../events/schedules.ts";
import { remoteSession } from "../../remote/current_session.ts";
import { say } from "../../terminal/stderr.ts";
import { printJson } from "../../terminal/stdout.ts";
import { removeKept } from "../kept/lifecycle_commands.ts";
import { assertSecretsSet } from "../missing_secrets.ts";
import { sayPreviews } from "../pipeline.ts";
import { saySiteAddresses } from "../site_addresses.ts";
import { type AppLock, lockApp } from "./app_lock.ts";
import { enterApp, membersOf } from "./app_scope.ts";
import { buildApp, installDependencies } from "./build_app.ts";
import { keepAsItRuns } from "./hand_deployments.ts";
import { outcomeText, planJson, sayPlan } from "./plan_report.ts";
import { type AppOptions, type AppPreview, previewApp, type ServicePreview } from "./preview_app.ts";
import { rollbackCommand } from "./rollback_command.ts";
import { failuresOf, restoreSteps } from "./restore_steps.ts";

/** `cell deploy` of an application's folder. */
export async function deployApp(path: string, options: AppOptions): Promise<void> {
  const scope = enterApp(path);
  const { app } = scope;
  await using agent = await connectFleet().catch((error: unknown) => {
    if (!isAbsent(error) || remoteSession() !== undefined) throw error;
    const message = `${toCellError(error).message}. To deploy to a server instead, add --remote USER@HOST`;
    throw new CellError("UNAVAILABLE", message, { retryable: false, cause: error });
  });
  // Run these checks first, since they do not need the build, which may be slow.
  await membersOf(agent, app, scope.services);
  await assertSecretsSet(agent, scope.services);
  const packages = await buildApp(agent, scope, options);

  await using lock = options.dryRun ? undefined : await lockApp(agent, app);
  const members = await membersOf(agent, app, scope.services);
  // Check again: the secrets of a service that is not deployed yet expire.
  await assertSecretsSet(agent, scope.services);
  const plan = await previewApp(agent, scope, packages, members, options);
  const changed = plan.steps.flat().map((service) => plan.services.get(service)!);
  sayPlan(app, plan, members, options);
  for (const { previews, prepared } of changed) await sayPreviews(agent, previews, [prepared.built], options);
  if (lock === undefined) return options.json && await printJson(await planJson(agent, app, plan, options));

  await installDependencies(scope);
  await prepareCluster(agent, changed);
  const rollback = rollbackCommand(path, scope.stage?.name);
  const failures = await applySteps(agent, lock, app, plan, rollback);
  if (failures.size > 0) {
    const error = await takeBack(agent, lock, app, plan, failures, rollback);
    if (options.json) await printJson(await planJson(agent, app, plan, options, failures));
    throw error;
  }
  await lock.confirm();
  // A removal cannot be undone, so it comes last. It is recorded so that a rollback can tell the user.
  const pruned = options.prune ? plan.left : [];
  if (pruned.length > 0) await agent.beginAppStep(app, plan.steps.length, pruned);
  await agent.finishAppDeploy(app, [...plan.services.keys()]);
  await Promise.all(pruned.map((service) => removeKept(agent, service)));
  // Release the application's lock now. The output below may wait for a site's first TLS certificate, which need not
  // delay another deploy.
  await lock[Symbol.asyncDispose]();
  if (options.json) await printJson(await planJson(agent, app, plan, options));
  say(outcomeText(app, plan, options));
  for (const { prepared: { built } } of changed) {
    sayNextRuns(built.service, built.events);
    await saySiteAddresses(agent, built.service, false);
  }
}

/**
 * Prepares the cluster for an application's deploy: creates the store if a service needs it, and puts services that
 * were deployed to a single node under the cluster's management. These changes replace no code, and are not undone if
 * the deploy fails.
 */
async function prepareCluster(agent: AgentClient, changed: readonly ServicePreview[]): Promise<void> {
  // Create the Raft store before deploying, or else two services that are deployed concurrently would both create it.
  const first = changed.find(({ prepared, kept }) => dataSettings(prepared.built.config) && kept?.copies === undefined);
  if (first) await (await import("../kept/data_store.ts")).provideStore(agent, first.prepared.built.service);
  for (const { prepared, byHand } of changed) if (byHand !== undefined) await keepAsItRuns(prepared.built, byHand);
}

/**
 * Deploys the steps in order, and stops after the first step with a failure. Returns the failure messages by service.
 */
async function applySteps(
  agent: AgentClient,
  lock: AppLock,
  app: string,
  plan: AppPreview,
  rollback: string,
): Promise<Map<string, string>> {
  using _notice = sayOnInterrupt(
    `${app} is deployed only in part, and roll-outs that have begun go on. Deploy it again, or undo it with: ${rollback}`,
  );
  for (const [index, step] of plan.steps.entries()) {
    await lock.confirm();
    const begun = agent.beginAppStep(app, index, step);
    // Let a failure to record the first step throw here, without a rollback. Any services that the agent has marked as
    // pending then belong to an earlier, interrupted deploy.
    if (index === 0) await begun;
    const failures = await failuresOf(step, async (service) => {
      const { target, prepared, changes } = plan.services.get(service)!;
      await begun;
      await target.apply(agent, prepared, changes);
    });
    if (failures.size > 0) return failures;
  }
  return new Map();
}

/** Makes Ctrl-C print `text` before it ends the command, until the result is disposed. */
function sayOnInterrupt(text: string): Disposable {
  const interrupt = (): void => {
    say(text);
    // Raise SIGINT again to end the process, unless another SIGINT listener will end the command, as under `--remote`.
    if (process.listenerCount("SIGINT") === 0) process.kill(process.pid, "SIGINT");
  };
  process.prependOnceListener("SIGINT", interrupt);
  return { [Symbol.dispose]: () => void process.off("SIGINT", interrupt) };
}

/** Restores the services that this run has changed. Returns the error that ends the command. */
async function takeBack(
  agent: AgentClient,
  lock: AppLock,
  app: string,
  { steps }: AppPreview,
  failures: ReadonlyMap<string, string>,
  rollback: string,
): Promise<OutcomeError> {
  const failed = nameList([...failures.keys()].sort());
  for (const [service, message] of failures) {
    // A new service's log is removed with the service. The message already has the log's last lines.
    say(await agent.kept(service) === null ? message.replace(/\nIts log: .*/, "") : message);
  }
  await lock.confirm();
  say(`${app}: rolling the deploy back`);
  const pending = (await membersOf(agent, app)).filter(({ isPending }) => isPending);
  const begun = steps.slice(0, steps.findIndex((step) => step.some((service) => failures.has(service))) + 1).flat();
  const stuck = await restoreSteps(agent, lock, pending.filter(({ service }) => begun.includes(service)));
  await agent.cancelAppDeploy(app, pending.map(({ service }) => service).filter((service) => !stuck.has(service)));
  for (const message of stuck.values()) say(message);
  const outcome = stuck.size === 0
    ? "so the deploy was rolled back"
    : `and ${nameList([...stuck.keys()].sort())} did not come back. Deploy again, or try: ${rollback}`;
  return new OutcomeError(`deploying ${app}: ${failed} failed, ${outcome}`, EXIT.failed);
}
