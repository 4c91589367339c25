import type { DeployAnswer, DeployRequest, Progress, ServiceStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError, counted } from "../../lib/base/mod.ts";
import { assertCapsidPaths } from "../../lib/project/package/mod.ts";
import { schemaChangeLine } from "../project/schema_change_line.ts";
import { validationChanges } from "./input_validation_changes.ts";
import { stderrStyle } from "../terminal/color.ts";
import type { ReleaseOptions } from "./deploy_options.ts";
import type { DeploySource } from "./deploy_source.ts";
import { checkEvents } from "../events/deploy_compatibility_check.ts";
import { firstExample } from "../call/example_call.ts";
import { followProgress } from "./follow_progress.ts";
import { downtimeNote, downtimeOf } from "./downtime_note.ts";
import { onNode, onOption } from "../options/on_node_option.ts";
import { warnOfPorts } from "./lost_port_warnings.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import {
  buildRelease,
  type BuiltRelease,
  deployPackage,
  environmentFor,
  requestOf,
  sendPackage,
} from "./build_and_upload.ts";
import { withScalingWarnings } from "./scaling_warnings.ts";
import { decommissionSurplus, settleRole } from "./role_deploy_hooks.ts";
import { warnOfFilesElsewhere } from "./kept/file_warnings.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";

/** What is deployed as what. */
export interface Release {
  mode: DeployRequest["mode"];
  /** A file, a folder with a cell.toml or an obvious entry, or a role. */
  source: DeploySource;
  /** @default what cell.toml says, else the name of the file or the role */
  name?: string | undefined;
}

/** Builds a package, has the agent deploy it, and shows what becomes of it until it is settled. */
export async function releaseToNode({ mode, source, name }: Release, options: ReleaseOptions): Promise<void> {
  const { on } = options;
  const env = environmentFor(options);
  // Whether there is somebody to deploy it is known sooner than whether it can be built.
  await using agent = await connectToAgent({ node: on });
  const release = await buildRelease(source, name, env, on);
  await checkEvents(release.built, options);
  const { built } = release;
  const { folder, config: { capsid } } = built;
  // The agent checks the paths, too, but does not know their lines.
  if (on === undefined && folder !== undefined && capsid !== undefined) assertCapsidPaths(folder, capsid);
  if (on !== undefined) await send(agent, release, on);
  await decommissionSurplus(agent, source, built.service, options);
  const changes = await validationChanges(agent, built);
  if (typeof source === "string") await warnOfFilesElsewhere(agent, built.service);
  const request = requestOf(mode, release, options);
  const answer = await withScalingWarnings(agent, request, on, () => deployPackage(agent, request, options));
  warn(answer.sandboxWarnings?.map((line) => `${answer.service}: ${line}`) ?? []);
  announce(answer, mode, options);
  if (answer.action === "swapping") {
    for (const change of changes) {
      say(`  ${schemaChangeLine(change, stderrStyle())}`);
    }
  }
  const last = options.detach ? undefined : await settle(agent, answer, on);
  const others = last === undefined ? [] : await othersBeside(agent, answer);
  const isReplaced = last !== undefined && answer.action === "swapping";
  const downtimeMs = isReplaced ? await downtimeOf(agent, answer.service) : null;
  if (isReplaced || (last !== undefined && typeof source !== "string")) await warnOfPorts(agent, answer.service);
  if (last !== undefined) await settleRole(source, answer.service, last.up);
  if (options.json) {
    return await printJson({ ...answer, package: built.sha256, up: last?.up ?? null, gapMs: downtimeMs });
  }
  if (last === undefined) return;
  const style = stderrStyle();
  const { service, release: number, species } = answer;
  say(
    `${style.bold(style.green(service))} is deployed${onNode(on)}: release ${number}, ${
      counted(last.up, "instance")
    } up, species ${species}${await downtimeNote(agent, service, downtimeMs)}`,
  );
  for (const other of others) {
    const end = `cell rm ${service} --species ${other.species}${onOption(on)}`;
    say(`release ${other.number} goes on beside it, for the callers of its own types. To end it: ${end}`);
  }
  const example = firstExample(service, built.schema, typeof source === "string" ? built.config : { role: source });
  if (example !== undefined) say(style.dim(`Try: ${example}`));
}

/** The package of a release, to the node that is to run it. */
async function send(agent: AgentClient, { built }: BuiltRelease, node: string): Promise<void> {
  const line = new ProgressLine();
  line.update(`sending ${built.service} to ${node}`);
  try {
    await sendPackage(agent, built);
  } finally {
    line.clear();
  }
}

/** Follows the service; what failed is said with what is left of it. */
async function settle(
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
  const active = found?.releases.filter(({ role }) => role === "active") ?? [];
  const latest = active.at(-1);
  if (latest === undefined) return undefined;
  if (active.some(({ number }) => number === release)) {
    if (found?.state === "up") return `${service}: release ${release} is up`;
    return `${service} stays deployed: deploy it again when that is mended, or forget it with cell rm ${service}${
      onOption(on)
    }`;
  }
  const state = found?.state === "stopped" ? "stays stopped" : found?.state === "down" ? "is down" : "goes on";
  return `${service}: release ${release} is rolled back; release ${latest.number} ${state}`;
}

/**
 * The other releases that are active beside the one that has settled. Throws ABORTED when that is not active: somebody else
 * deployed another one meanwhile.
 */
async function othersBeside(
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

/** What the agent has done with the request, where that is not what the command's name says. */
function announce(
  { service, release, action }: DeployAnswer,
  mode: Release["mode"],
  { detach, parallel, canary, on }: ReleaseOptions,
): void {
  const later = detach
    ? `; see cell status${onOption(on)}, cell logs ${on === undefined ? "" : `${on}/`}${service}`
    : "";
  if (action === "swapping") {
    const share = `gets ${
      Number((100 * (canary ?? 0)).toPrecision(3))
    } % of the calls, then takes over unless they fail`;
    const how = parallel ? "runs beside it" : canary === undefined ? "takes over" : share;
    const what = mode === "swap" ? `: release ${release}` : ` is deployed already: this is release ${release}, which`;
    say(`${service}${what} ${how}${later}`);
  }
  if (action === "configured") {
    say(`${service} has this code already: release ${release} gets its new settings${later}`);
  }
  if (action === "unchanged") say(`${service} has this code and these settings already: release ${release}${later}`);
  if (action === "created" && canary !== undefined) say(`${service} has no release yet, so this one is no canary`);
  if (action === "created" && detach) say(`${service} is being started: release ${release}${later}`);
}
