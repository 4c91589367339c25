import type { DeployRequest, Member, Spread } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { CellError } from "../../lib/base/mod.ts";
import { askNodes, NODES_AT_ONCE_MAX } from "../observe/ask_nodes.ts";
import { stderrStyle, stdoutStyle } from "../terminal/color.ts";
import type { ReleaseOptions } from "./deploy_options.ts";
import type { DeploySource } from "./deploy_source.ts";
import { checkEvents } from "../events/deploy_compatibility_check.ts";
import { progressText } from "./follow_progress.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import {
  buildRelease,
  type BuiltRelease,
  deployPackage,
  environmentFor,
  requestOf,
  sendPackage,
} from "./build_and_upload.ts";
import { settleRole } from "./role_deploy_hooks.ts";
import { spread } from "./spread_placement.ts";
import { assertAll, assertNoneSkipped, type Outcome, outcomeLines } from "./spread_outcome.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { UsageError } from "../cli/usage_error.ts";

/** What is to be deployed, and over what. */
export interface SpreadRelease {
  source: DeploySource;
  name: string | undefined;
  by: Spread;
  /** Of all nodes together. */
  replicas: number;
  /** Whether this node has to get a share, because it has the files that the others wait for. */
  isNeededHere: boolean;
}

/** A node's part of it. */
interface Share {
  readonly member: Member;
  readonly replicas: number;
  readonly minReplicas: number | undefined;
  readonly maxReplicas: number | undefined;
}

/**
 * Builds a package, gives every node that is alive its share of the replicas, and shows what went where. Throws when a node
 * failed, after what was done on the others was shown; nothing is taken back.
 */
export async function spreadRelease(
  { source, name, by, replicas, isNeededHere }: SpreadRelease,
  options: ReleaseOptions,
): Promise<void> {
  const env = environmentFor({ ...options, instances: replicas });
  await using agent = await connectToAgent();
  const members = await agent.members();
  const alive = members.filter(({ state }) => state === "alive");
  const away = members.filter(({ state }) => state === "suspect" || state === "failed");
  if (away.length > 0) {
    const names = away.map(({ name, state }) => `${name} (${state})`);
    say(`${stderrStyle().yellow("without a share:")} ${names.join(", ")}`);
  }
  const release = await buildRelease(source, name, env);
  await checkEvents(release.built, options);
  const { service, species, sha256, config } = release.built;
  const [min, max] = [options.min ?? config.minReplicas, options.max ?? config.maxReplicas];
  assertBetween(replicas, min, max);
  const placed = sharesOf(alive, by, replicas, min, max);
  const self = alive.find(({ isSelf }) => isSelf);
  const isLeftOut = isNeededHere && self !== undefined && !placed.some(({ member }) => member === self);
  const shares = isLeftOut ? placed.with(-1, { ...placed.at(-1)!, member: self }) : placed;
  const outcomes = await deployAll(release, shares, options);
  const skipped = away.map(({ name, id, state }) => ({ node: name, nodeId: id, reason: state }));
  if (options.json) await printJson({ service, species, package: sha256, nodes: outcomes, skipped });
  else await printLines(outcomeLines(outcomes, stdoutStyle()));
  assertAll(service, outcomes);
  const others = await nodesWithout(agent, service, shares);
  if (others.length > 0) {
    const style = stderrStyle();
    say(
      style.yellow(`${service} also runs on ${others.join(", ")}, which has no share of this: `) +
        `cell rm ${service} --on NODE`,
    );
  }
  if (!options.detach) await settleRole(source, service, replicas);
  assertNoneSkipped(service, outcomes, away.map(({ name }) => name));
}

function assertBetween(replicas: number, min: number | undefined, max: number | undefined): void {
  if (min !== undefined && replicas < min) {
    throw new UsageError(`--replicas ${replicas} is less than the minimum, ${min}`);
  }
  if (max !== undefined && replicas > max) {
    throw new UsageError(`--replicas ${replicas} is more than the maximum, ${max}`);
  }
}

/** Minimum and maximum are shared out like the replicas, so no node is asked for what contradicts itself. */
function sharesOf(
  members: readonly Member[],
  by: Spread,
  replicas: number,
  min: number | undefined,
  max: number | undefined,
): Share[] {
  const shareOf = (count: number | undefined): number[] | undefined =>
    count === undefined ? undefined : spread(members, by, count);
  const [wanted = [], least, most] = [shareOf(replicas), shareOf(min), shareOf(max)];
  return members
    .map((member, index) => ({
      member,
      replicas: wanted[index]!,
      minReplicas: least?.[index],
      maxReplicas: most?.[index],
    }))
    .filter((share) => share.replicas > 0);
}

async function deployAll(
  release: BuiltRelease,
  shares: readonly Share[],
  options: ReleaseOptions,
): Promise<Outcome[]> {
  const line = new ProgressLine();
  const outcomes: Outcome[] = [];
  // What the new version breaks, it breaks on every node.
  const said = new Set<string>();
  const sayOnce = (lines: readonly string[]): void => {
    for (const text of lines) {
      if (!said.has(text)) say(text);
      said.add(text);
    }
  };
  let done = 0;
  const waiting = [...shares.entries()];
  const deployNext = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const [index, share] = next;
      const tell = (text: string): void =>
        line.update(`${done} of ${shares.length} nodes done; ${share.member.name}: ${text}`);
      outcomes[index] = await deployShare(release, share, options, tell, sayOnce);
      done++;
    }
  };
  try {
    await Promise.all(Array.from({ length: Math.min(NODES_AT_ONCE_MAX, shares.length) }, deployNext));
  } finally {
    line.clear();
  }
  return outcomes;
}

async function deployShare(
  release: BuiltRelease,
  share: Share,
  options: ReleaseOptions,
  tell: (text: string) => void,
  once: (lines: readonly string[]) => void,
): Promise<Outcome> {
  const { member: { id, name, region, zone }, replicas } = share;
  const outcome: Outcome = {
    node: name,
    nodeId: id,
    region,
    zone,
    replicas,
    release: null,
    action: null,
    up: null,
    error: null,
    oldRelease: null,
  };
  try {
    await using agent = await connectToAgent({ node: id });
    tell(`sending ${release.built.service}`);
    await sendPackage(agent, release.built);
    const answer = await deployPackage(agent, requestFor(release, share, options), options, once);
    outcome.release = answer.release;
    outcome.action = answer.action;
    if (!options.detach) outcome.up = await settle(agent, answer.service, tell);
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    outcome.error = { code: error.code, message: error.message };
    outcome.oldRelease = await oldReleaseOn(share.member, release.built.service, outcome.release);
  }
  return outcome;
}

/** The release that answers on a node where `failed` did not take over; null if none does, or the node does not say. */
async function oldReleaseOn(member: Member, service: string, failed: number | null): Promise<number | null> {
  const [answer] = await askNodes([member], (agent) => agent.status());
  const found = answer?.value?.services.find(({ name, up, state }) => name === service && (up > 0 || state === "idle"));
  return found?.releases.findLast(({ role, number }) => role === "active" && number !== failed)?.number ?? null;
}

function requestFor(
  release: BuiltRelease,
  { replicas, minReplicas, maxReplicas }: Share,
  options: ReleaseOptions,
): DeployRequest {
  return {
    ...requestOf("deploy", release, { ...options, instances: replicas }),
    ...(minReplicas === undefined ? {} : { minReplicas }),
    ...(maxReplicas === undefined ? {} : { maxReplicas }),
  };
}

async function settle(agent: AgentClient, service: string, tell: (text: string) => void): Promise<number> {
  let up = 0;
  for await (const progress of agent.follow(service)) {
    up = progress.up;
    if (progress.phase !== "settled") tell(progressText(service, progress));
  }
  return up;
}

/** Names of other nodes on which the service runs: what they have is as before. */
async function nodesWithout(agent: AgentClient, service: string, shares: readonly Share[]): Promise<string[]> {
  const found = await agent.discover(service);
  const given = new Set(shares.map(({ member }) => member.id));
  return [...new Set(found.filter(({ nodeId }) => !given.has(nodeId)).map(({ node }) => node))];
}
