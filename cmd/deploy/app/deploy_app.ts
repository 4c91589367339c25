import { counted, nameList, OutcomeError } from "../../../lib/base/mod.ts";
import { enterApp } from "../../../lib/deploy/app/mod.ts";
import { VERIFICATION_CODES } from "../../../lib/deploy/verification/mod.ts";
import { type AppOverview, execute, type Plan, plan, releasesIn, UndoneDeploy } from "../../../lib/deploy/mod.ts";
import { publicPortsOf } from "../../../lib/package/mod.ts";
import type { DeployContext, DeployOptions } from "../../../lib/deploy/model/mod.ts";
import type { KeptService } from "../../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../../lib/service/agent_client/mod.ts";
import type { KnownFinding } from "../../../lib/service/findings/mod.ts";
import type { Program } from "../../command/command.ts";
import { EXIT } from "../../command/exit_code.ts";
import { sayPortAddresses } from "../../deploy_output/port_addresses.ts";
import { saySiteAddresses } from "../../deploy_output/site_addresses.ts";
import { sayNextRuns } from "../../events/schedules.ts";
import { say } from "../../terminal/stderr.ts";
import { printJson } from "../../terminal/stdout.ts";
import { confirmPlan } from "../../deploy_output/confirm_plan.ts";
import { deployContext } from "../deploy_context.ts";
import type { DeployFlags } from "../deploy_options.ts";
import { rollbackCommand } from "./advised_commands.ts";

/** `cell deploy` of an application's folder. */
export async function deployApp(program: Program, path: string, flags: DeployFlags): Promise<void> {
  const scope = enterApp(path);
  await using agent = await connectToAgent();
  // `--json` prints one object for the application, and none for its services.
  const context = deployContext(program, agent);
  await using planned = await plan(context, { scope }, flags);
  const app = planned.app!;
  const findings: KnownFinding[] = [];
  const printResult = async (failures: ReadonlyMap<string, string> = new Map()): Promise<void> =>
    flags.json &&
    await printJson({
      ...planJson(app, planned, (await agent.fleet()).services, failures),
      ...findings.length > 0 && { findings },
    });
  if (flags.dryRun) return await printResult();
  await confirmPlan(planned, flags.yes);

  const rollback = rollbackCommand(path, scope.stage?.name);
  const onInterrupt =
    `${app.name} is deployed only in part, and roll-outs that have begun go on. Deploy it again, or undo it with: ${rollback}`;
  try {
    await showExecution(context, planned, onInterrupt, findings);
  } catch (error) {
    if (!(error instanceof UndoneDeploy)) throw error;
    for (const message of error.stuck.values()) say(message);
    await printResult(error.failures);
    const advice = error.stuck.size === 0
      ? ". Correct the cause above, and run cell deploy again"
      : `. Deploy again, or try: ${rollback}`;
    throw new OutcomeError(error.message + advice, EXIT.failed);
  }
  // Release the application's lock now. The output below may wait for a site's first TLS certificate, which need not
  // delay another deploy.
  await planned[Symbol.asyncDispose]();
  await printResult();
  const crashes = crashingText(findings);
  if (crashes !== "") throw new OutcomeError(outcomeText(app, flags) + crashes, EXIT.failed);
  say(outcomeText(app, flags));
  const releases = releasesIn(planned.steps);
  for (const { built } of releases) sayNextRuns(built.service, built.events);
  for (const { built } of planned.services) await sayPortAddresses(built.service, publicPortsOf(built.config));
  // A change of any service can break a site that itself is unchanged.
  if (releases.length === 0 && !flags.dataFrom) return;
  await saySiteAddresses(agent, planned.services.map(({ built }) => built.service), false);
}

/**
 * Executes a plan, prints its events, and adds those of its verification to `findings`. Ctrl-C during a roll-out prints
 * `onInterrupt` before it ends the command.
 */
async function showExecution(
  context: DeployContext,
  planned: Plan,
  onInterrupt: string,
  findings: KnownFinding[],
): Promise<void> {
  const interrupt = (): void => {
    say(onInterrupt);
    // Raise SIGINT again to end the process, unless another SIGINT listener will end the command, as under `--remote`.
    if (process.listenerCount("SIGINT") === 0) process.kill(process.pid, "SIGINT");
  };
  for await (const event of execute(context, planned)) {
    if (event.kind === "step-began" && event.step.kind === "release") process.prependOnceListener("SIGINT", interrupt);
    if (event.kind === "step-ended") process.off("SIGINT", interrupt);
    if (event.kind === "finding" && VERIFICATION_CODES.includes(event.code)) {
      const { kind: _, ...finding } = event;
      findings.push(finding);
    }
    await context.emit(event);
  }
}

/** Returns the end of the summary line, if services keep crashing. */
function crashingText(findings: readonly KnownFinding[]): string {
  const names = [...new Set(findings.filter(({ code }) => code === "keeps-crashing").map(({ service }) => service!))];
  return names.length === 0 ? "" : `, but ${nameList(names)} ${names.length === 1 ? "keeps" : "keep"} crashing`;
}

/** Returns the summary line of a successful deploy. */
function outcomeText({ name: app, order: { steps, left } }: AppOverview, { prune, dataFrom }: DeployOptions): string {
  const parts = [
    ...steps.length > 0 ? [`${counted(steps.flat().length, "service")} changed`] : [],
    ...dataFrom ? [`data copied from ${dataFrom}`] : [],
    ...prune && left.length > 0 ? [`${nameList(left)} removed`] : [],
  ];
  return parts.length === 0 ? `${app} is up to date` : `${app} is deployed: ${parts.join(", ")}`;
}

/** Builds the output of `--json`. Each `release` in it is the service's current release. */
function planJson(
  { name: app, order: { steps, left } }: AppOverview,
  { services, options }: Plan,
  kept: readonly KeptService[],
  failures: ReadonlyMap<string, string>,
): object {
  return {
    app,
    dryRun: options.dryRun === true,
    steps,
    services: services.map(({ action, preview, built: { service, sha256 } }) => ({
      service,
      action,
      package: sha256,
      release: kept.find(({ name }) => name === service)?.release ?? null,
      changes: preview.changes,
    })),
    left,
    pruned: options.prune && failures.size === 0 ? left : [],
    failures: Object.fromEntries(failures),
  };
}
