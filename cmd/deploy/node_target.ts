import type { DeployAnswer, DeployChange, Progress, ServiceStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, counted, formatPercentage } from "../../lib/base/mod.ts";
import { stderrStyle } from "../terminal/color.ts";
import type { ReleaseOptions } from "./deploy_options.ts";
import { followProgress } from "./follow_progress.ts";
import { downtimeNote, downtimeOf } from "./downtime_note.ts";
import { onNode, onOption } from "../options/on_node_option.ts";
import { warnOfPorts } from "./lost_port_warnings.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { deployPackage, previewPackage, sendPackage } from "./build_and_upload.ts";
import type { Prepared, Release, SourceTarget } from "./pipeline.ts";
import { withScalingWarnings } from "./scaling_warnings.ts";
import { decommissionSurplus, settleRole } from "./role_deploy_hooks.ts";
import { warnOfFilesElsewhere } from "./kept/file_warnings.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { remoteSession } from "../remote/current_session.ts";

/** Returns the deploy target for a single node: this one, or the node of `--on`. */
export function nodeTarget(options: ReleaseOptions): SourceTarget {
  const { on } = options;
  const isHere = on === undefined && remoteSession() === undefined;
  return {
    reach: isHere ? "here" : "elsewhere",
    connect: () => connectToAgent({ node: on }),
    async preview(agent, { source, built, request }) {
      if (!isHere) {
        const line = new ProgressLine();
        line.update(`sending ${built.service} to ${on ?? "the server"}`);
        await sendPackage(agent, built).finally(() => line.clear());
      }
      if (typeof source === "string") await warnOfFilesElsewhere(agent, built.service);
      const preview = await previewPackage(agent, request, options);
      if (options.dryRun && preview?.isSwap) {
        say(`${built.service} is deployed already: a deploy makes a release which ${takeoverText(options)}`);
      }
      return [{ preview }];
    },
    apply: (agent, prepared, changes) => deployOnNode(agent, prepared, changes, options),
  };
}

async function deployOnNode(
  agent: AgentClient,
  { mode, source, built, request }: Prepared,
  changes: readonly DeployChange[],
  options: ReleaseOptions,
): Promise<boolean> {
  const { on } = options;
  await decommissionSurplus(agent, source, built.service, options);
  const answer = await withScalingWarnings(agent, request, on, () => deployPackage(agent, request, options));
  const { service } = answer;
  const last = await followAnswer(agent, answer, mode, options);
  const others = last === undefined ? [] : await othersBeside(agent, answer);
  if (last !== undefined) {
    if (answer.action !== "swapping") await warnOfPorts(agent, service);
    await settleRole(source, service, last.up);
  }
  const downtimeMs = last === undefined ? null : await reportOnNode(agent, answer, last.up, options);
  if (options.json) {
    await printJson({ ...answer, package: built.sha256, up: last?.up ?? null, gapMs: downtimeMs, changes });
  }
  if (options.json || last === undefined) return false;
  for (const other of others) {
    const end = `cell rm ${service} --species ${other.species}${onOption(on)}`;
    say(`release ${other.number} goes on beside it, for the callers of its own types. To end it: ${end}`);
  }
  return true;
}

/** Prints a node's answer and warnings, and follows the release unless `--detach` is given. Throws like `settle`. */
export async function followAnswer(
  agent: AgentClient,
  answer: DeployAnswer,
  mode: Release["mode"],
  options: ReleaseOptions,
): Promise<Progress | undefined> {
  warn(answer.sandboxWarnings?.map((line) => `${answer.service}: ${line}`) ?? []);
  announce(answer, mode, options);
  return options.detach ? undefined : await settle(agent, answer, options.on);
}

/**
 * Prints the result of a finished deploy, and warns if the service has lost a port that was open before. Returns the
 * downtime in milliseconds; null if there was none or it is unknown.
 */
export async function reportOnNode(
  agent: AgentClient,
  { service, release, species, action }: DeployAnswer,
  up: number,
  { on, json }: ReleaseOptions,
): Promise<number | null> {
  const downtimeMs = action === "swapping" ? await downtimeOf(agent, service) : null;
  if (action === "swapping") await warnOfPorts(agent, service);
  if (json) return downtimeMs;
  const style = stderrStyle();
  const facts = `release ${release}, ${counted(up, "instance")} up, species ${species}`;
  const note = await downtimeNote(agent, service, downtimeMs);
  say(`${style.bold(style.green(service))} is deployed${onNode(on)}: ${facts}${note}`);
  return downtimeMs;
}

/** Follows the release until it settles. If it fails, the error also describes what still runs. */
export async function settle(
  agent: AgentClient,
  answer: DeployAnswer,
  on: string | undefined,
): Promise<Progress | undefined> {
  try {
    return await followProgress(agent, answer.service);
  } catch (error) {
    const left = await whatIsLeft(agent, answer, on).catch(() => undefined);
    if (left !== undefined) say(left);
    throw error;
  }
}

async function whatIsLeft(
  agent: AgentClient,
  { service, release }: DeployAnswer,
  on: string | undefined,
): Promise<string | undefined> {
  const { services } = await agent.status();
  const found = services.find(({ name }) => name === service);
  if (found?.releases.some(({ number, role }) => number === release && role === "candidate")) {
    return `${service}: the trial of release ${release} has not ended. See cell status${onOption(on)}`;
  }
  const active = found?.releases.filter(({ role }) => role === "active") ?? [];
  const latest = active.at(-1);
  if (latest === undefined) return undefined;
  if (active.some(({ number }) => number === release)) {
    if (found?.state === "up") return `${service}: release ${release} is up`;
    return `${service} stays deployed: deploy it again when that is fixed, or forget it with cell rm ${service}${
      onOption(on)
    }`;
  }
  const state = found?.state === "stopped" ? "stays stopped" : found?.state === "down" ? "is down" : "goes on";
  return `${service}: release ${release} is rolled back; release ${latest.number} ${state}`;
}

/**
 * Returns the service's other active releases, after a deploy has finished on a node. Throws ABORTED if the deployed
 * `release` is not active, because another deploy has replaced it.
 */
export async function othersBeside(
  agent: AgentClient,
  { service, release }: DeployAnswer,
): Promise<ServiceStatus["releases"]> {
  const { services } = await agent.status();
  const active = services.find(({ name }) => name === service)?.releases.filter(({ role }) => role === "active") ?? [];
  const others = active.filter(({ number }) => number !== release);
  if (others.length < active.length) return others;
  const successor = active.at(-1);
  const found = successor === undefined
    ? "the service was removed meanwhile"
    : `release ${successor.number}, deployed meanwhile, has taken its place`;
  throw new CellError("ABORTED", `deploying release ${release} of ${service}: ${found}`);
}

/** Prints what the agent did with the request, if that differs from what the command's name suggests. */
function announce(
  { service, release, action }: DeployAnswer,
  mode: Release["mode"],
  options: ReleaseOptions,
): void {
  const { detach, canary, on } = options;
  const later = detach
    ? `; see cell status${onOption(on)}, cell logs ${on === undefined ? "" : `${on}/`}${service}`
    : "";
  if (action === "swapping") {
    const what = mode === "swap" ? `: release ${release}` : ` is deployed already: this is release ${release}, which`;
    say(`${service}${what} ${takeoverText(options)}${later}`);
  }
  if (action === "configured") {
    say(`${service} has this code already: release ${release} gets its new settings${later}`);
  }
  if (action === "unchanged") say(`${service} has this code and these settings already: release ${release}${later}`);
  if (action === "created" && canary !== undefined) say(`${service} has no release yet, so this one is not a canary`);
  if (action === "created" && detach) say(`${service} is being started: release ${release}${later}`);
}

/** Describes how a new release takes over from the running one. */
function takeoverText({ parallel, canary }: ReleaseOptions): string {
  if (parallel) return "runs beside it";
  if (canary === undefined) return "takes over";
  return `gets ${formatPercentage(canary)} of the calls, then takes over unless they fail`;
}
