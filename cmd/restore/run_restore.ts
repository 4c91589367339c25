import type { PlannedRestore, RestorePlan, RestoreRequest } from "../../lib/backup/cluster/restore/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { confirm, isAnsweredYes } from "../terminal/confirm.ts";
import { escapeControls } from "../terminal/escape_controls.ts";
import { say } from "../terminal/stderr.ts";
import {
  consequenceLines,
  earlierStateLines,
  lossLines,
  outcomeLines,
  planLines,
  type ServiceOutcome,
  stepsLeft,
} from "./restore_text.ts";

const EARLIER_ACCESS = "Revoke again the tokens, members and secrets that you have revoked since that time.";

/** The machine that is restored: this process's home, or the node that `cell setup` has installed. */
export interface RestoreHost {
  plan(request: RestoreRequest): Promise<PlannedRestore>;
  download(request: RestoreRequest): Promise<RestorePlan>;
  /** Deletes what `plan` has downloaded. */
  decline(): Promise<void>;
  /** Stops the agent, and replaces its home. */
  replaceHome(request: RestoreRequest): Promise<RestorePlan>;
  /** Starts the agent, and waits for the services. */
  start(): Promise<ServiceOutcome[]>;
}

/** The `--json` of a restore or a drill. */
export interface RestoreReport {
  readonly place: string;
  readonly node: string;
  readonly time: Date;
  readonly members: readonly string[];
  readonly services: readonly (ServiceOutcome & { readonly dataAt: Date | null })[];
  readonly uncovered: readonly string[];
  readonly left: readonly string[];
}

/** Shows the plan, asks, restores and reports. Sets the exit code if a service is not up, or lacks data. */
export async function runRestore(
  host: RestoreHost,
  request: RestoreRequest,
  isConfirmed?: true,
): Promise<RestoreReport> {
  const planned = await host.plan(request);
  if (planned.isInPlace) say("An earlier run has restored the files. Going on from there.");
  else {
    const question = [...planLines(planned.plan), ...consequenceLines(planned.plan, planned.replaced)].map(
      escapeControls,
    ).join("\n");
    await confirm(question, isConfirmed).catch(async (error: unknown) => {
      await host.decline();
      throw error;
    });
  }
  const plan = planned.isInPlace ? planned.plan : await replaceHome(host, request, isConfirmed);
  say("starting the services");
  const outcomes = await host.start();
  const report = reportOf(plan, outcomes, [
    ...request.atMs === null ? [] : [EARLIER_ACCESS],
    ...stepsLeft(plan, outcomes),
  ]);
  say(`${plan.node} is restored${plan.writeProblem === undefined ? ", and goes on with its backup" : ""}. Left to do:`);
  for (const step of report.left) say(escapeControls(`  ${step}`));
  reportLosses(plan);
  return report;
}

/** Names the data that is not back as of the backup's time, and then sets the exit code. */
export function reportLosses(plan: RestorePlan): void {
  const losses = lossLines(plan);
  for (const line of losses) say(escapeControls(`error: ${line}`));
  if (losses.length > 0) process.exitCode = EXIT.failed;
}

/** Downloads the data, asks before it takes an earlier state in place of a damaged one, and replaces the home. */
async function replaceHome(host: RestoreHost, request: RestoreRequest, isConfirmed?: true): Promise<RestorePlan> {
  say("downloading");
  const earlier = earlierStateLines(await host.download(request));
  for (const line of earlier) say(escapeControls(line));
  const question = "Take the earlier state? Otherwise that service waits, and all else is restored.";
  const takesEarlier = earlier.length === 0 || isConfirmed || await isAnsweredYes(question);
  return await host.replaceHome(takesEarlier ? request : { ...request, refusesEarlier: true });
}

/** Prints the outcomes, and sets the exit code if a service is not up. */
export function reportOf(
  plan: RestorePlan,
  outcomes: readonly ServiceOutcome[],
  left: readonly string[],
): RestoreReport {
  for (const line of outcomeLines(outcomes)) say(line);
  if (outcomes.some(({ state }) => state === "down")) process.exitCode = EXIT.failed;
  const { place, node, timeMs, members, uncovered } = plan;
  const services = outcomes.map((outcome) => {
    const dataAtMs = plan.services.find(({ name }) => name === outcome.name)?.dataAtMs ?? null;
    return { ...outcome, dataAt: dataAtMs === null ? null : new Date(dataAtMs) };
  });
  return { place, node, time: new Date(timeMs), members, services, uncovered, left };
}
