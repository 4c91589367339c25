import type { DeployChange, Member, ScaledDeployRequest, Spread } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, askNodes, connectToAgent, NODES_AT_ONCE_MAX } from "../../lib/service/agent_client/mod.ts";
import { CellError, mapConcurrent, nameList, ONE_PER_NODE_TEXT, UsageError } from "../../lib/base/mod.ts";
import { packageManifest } from "../../lib/project/package/mod.ts";
import { stderrStyle, stdoutStyle } from "../terminal/color.ts";
import type { ReleaseOptions } from "./deploy_options.ts";
import { progressText } from "./follow_progress.ts";
import { ProgressLine } from "../terminal/progress_line.ts";
import { deployPackage, previewPackage, sendPackage } from "./build_and_upload.ts";
import type { NodePreview } from "./change_summary.ts";
import { warnOfNodes } from "./node_warnings.ts";
import { warnOfBareNodes } from "./other_deployments.ts";
import type { Prepared, SourceTarget } from "./pipeline.ts";
import { settleRole } from "./role_deploy_hooks.ts";
import { withScalingWarnings } from "./scaling_warnings.ts";
import { spread } from "./spread_placement.ts";
import { assertAll, assertNoneSkipped, type Outcome, outcomeLines } from "./spread_outcome.ts";
import { ableMembers } from "./unfit_nodes.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";

/** The parameters of a `--spread` deploy. */
export interface Spreading {
  by: Spread;
  /** The total number of replicas on all nodes. */
  replicas: number;
  /**
   * Whether this node must get at least one replica, because it has files of the role that the instances on other nodes
   * wait for.
   */
  isNeededHere: boolean;
}

/** One node's share of the replicas. */
interface Share {
  readonly member: Member;
  readonly replicas: number;
  readonly minReplicas: number | undefined;
  readonly maxReplicas: number | undefined;
}

/**
 * The deploy target that gives every live node a share of the replicas. If one node fails, the others keep the release.
 */
export class SpreadTarget implements SourceTarget {
  readonly reach = "cluster";
  #shares: readonly Share[] = [];
  #away: readonly Member[] = [];
  /** The nodes that have got the package, and have answered the preview. */
  readonly #previewed = new Set<Member>();

  constructor(private readonly spreading: Spreading, private readonly options: ReleaseOptions) {}

  connect(): Promise<AgentClient> {
    return connectToAgent();
  }

  /** Previews the deploy on each node. Errors are ignored here, because they recur in `apply`, which reports them. */
  async preview(agent: AgentClient, { built, request }: Prepared): Promise<NodePreview[]> {
    await this.#place(agent, request);
    say(stderrStyle().dim(`sending ${built.service} to ${nameList(this.#shares.map(({ member }) => member.name))}`));
    const answers = await this.#eachShare(async (share) => {
      try {
        await using other = await connectToAgent({ node: share.member.id });
        await sendPackage(other, built);
        const quiet = this.options.dryRun ? undefined : () => {};
        const preview = await previewPackage(other, requestFor(request, share), this.options, quiet);
        this.#previewed.add(share.member);
        return [{ node: share.member.name, preview }];
      } catch (error) {
        if (this.options.dryRun || !(error instanceof CellError)) throw error;
        return [];
      }
    });
    const previews = answers.flat();
    await warnOfBareNodes(agent, request, previews.filter(({ preview }) => preview?.isNew).map(({ node }) => node));
    return previews;
  }

  async apply(agent: AgentClient, prepared: Prepared, changes: readonly DeployChange[]): Promise<boolean> {
    const { source, built: { service, species, sha256 } } = prepared;
    // Print each line only once, since every node reports the same callers that the release breaks.
    const said = new Set<string>();
    const sayOnce = (lines: readonly string[]): void => {
      for (const line of new Set(lines).difference(said)) say(line);
      for (const line of lines) said.add(line);
    };
    const outcomes = await this.#eachShare((share, tell) => this.#deploy(prepared, share, tell, sayOnce));
    const skipped = this.#away.map(({ name, id, state }) => ({ node: name, nodeId: id, reason: state }));
    if (this.options.json) await printJson({ service, species, package: sha256, nodes: outcomes, skipped, changes });
    else await printLines(outcomeLines(outcomes, stdoutStyle()));
    await warnOfNodes(agent, service, outcomes.filter(({ error }) => error === null));
    assertAll(service, outcomes);
    const others = await nodesWithout(agent, service, this.#shares);
    if (others.length > 0) {
      const fact = `${service} also runs on ${others.join(", ")}, which this deploy does not include: `;
      say(`${stderrStyle().yellow(fact)}cell rm ${service} --on NODE`);
    }
    if (!this.options.detach) await settleRole(source, service, this.spreading.replicas);
    assertNoneSkipped(service, outcomes, this.#away.map(({ name }) => name));
    return false;
  }

  async #place(agent: AgentClient, request: ScaledDeployRequest): Promise<void> {
    const { service, minReplicas, maxReplicas } = request;
    const { by, replicas, isNeededHere } = this.spreading;
    assertBetween(replicas, minReplicas, maxReplicas);
    const members = await agent.members();
    const alive = await ableMembers(members.filter(({ state }) => state === "alive"), request);
    this.#away = members.filter(({ state }) => state === "suspect" || state === "failed");
    const names = this.#away.map(({ name, state }) => `${name} (${state})`);
    if (names.length > 0) say(`${stderrStyle().yellow("without a share:")} ${names.join(", ")}`);
    const placed = sharesOf(alive, by, replicas, minReplicas, maxReplicas);
    const crowded = placed.find((share) => share.replicas > 1);
    if (crowded !== undefined && packageManifest(request.package).isSingle) {
      const what = `spreading ${service} gives ${crowded.member.name} ${crowded.replicas} replicas`;
      throw new CellError("FAILED_PRECONDITION", `${what}: ${ONE_PER_NODE_TEXT}`);
    }
    const self = alive.find(({ isSelf }) => isSelf);
    const isLeftOut = isNeededHere && self !== undefined && !placed.some(({ member }) => member === self);
    this.#shares = isLeftOut ? placed.with(-1, { ...placed.at(-1)!, member: self }) : placed;
  }

  /** Runs `work` for each node's share, a few at a time, with one progress line. */
  #eachShare<T>(work: (share: Share, tell: (text: string) => void) => Promise<T>): Promise<T[]> {
    const line = new ProgressLine();
    let done = 0;
    return mapConcurrent(this.#shares, NODES_AT_ONCE_MAX, async (share) => {
      const tell = (text: string): void =>
        line.update(`${done} of ${this.#shares.length} nodes done; ${share.member.name}: ${text}`);
      const result = await work(share, tell);
      done++;
      return result;
    }).finally(() => line.clear());
  }

  async #deploy(
    { built, request: whole }: Prepared,
    share: Share,
    tell: (text: string) => void,
    sayOnce: (lines: readonly string[]) => void,
  ): Promise<Outcome> {
    const { member: { id, name, region, zone }, replicas } = share;
    const unknown = { release: null, action: null, up: null, error: null, oldRelease: null };
    const outcome: Outcome = { node: name, nodeId: id, region, zone, replicas, ...unknown };
    try {
      await using agent = await connectToAgent({ node: id });
      if (!this.#previewed.has(share.member)) await sendPackage(agent, built);
      const request = requestFor(whole, share);
      const deploy = () => deployPackage(agent, request, this.options, sayOnce);
      // Print the scaling warnings of the first node only, since all nodes get the same scaling rules.
      const answer = await (share === this.#shares[0] ? withScalingWarnings(agent, request, name, deploy) : deploy());
      if (!this.#previewed.has(share.member)) warn([`${name} has taken the release, and did not say what it changes`]);
      outcome.release = answer.release;
      outcome.action = answer.action;
      if (!this.options.detach) outcome.up = await settle(agent, answer.service, tell);
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      outcome.error = { code: error.code, message: error.message };
      outcome.oldRelease = await oldReleaseOn(share.member, built.service, outcome.release);
    }
    return outcome;
  }
}

function assertBetween(replicas: number, min: number | undefined, max: number | undefined): void {
  if (min !== undefined && replicas < min) {
    throw new UsageError(`--replicas ${replicas} is less than the minimum, ${min}`);
  }
  if (max !== undefined && replicas > max) {
    throw new UsageError(`--replicas ${replicas} is more than the maximum, ${max}`);
  }
}

/**
 * Computes each node's share. The minimum and maximum are distributed like the replicas, so each node's bounds stay
 * consistent.
 */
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

/**
 * Returns the release that still serves calls on a node where the release `failed` did not start. Null if there is
 * none, or if the node does not answer.
 */
async function oldReleaseOn(member: Member, service: string, failed: number | null): Promise<number | null> {
  const [answer] = await askNodes([member], (agent) => agent.status());
  const found = answer?.value?.services.find(({ name, up, state }) => name === service && (up > 0 || state === "idle"));
  return found?.releases.findLast(({ role, number }) => role === "active" && number !== failed)?.number ?? null;
}

function requestFor(request: ScaledDeployRequest, { replicas, minReplicas, maxReplicas }: Share): ScaledDeployRequest {
  return {
    ...request,
    replicas,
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

/** Returns the nodes that run the service but have no share in this deploy, and so stay unchanged. */
async function nodesWithout(agent: AgentClient, service: string, shares: readonly Share[]): Promise<string[]> {
  const found = await agent.discover(service);
  const given = new Set(shares.map(({ member }) => member.id));
  return [...new Set(found.filter(({ nodeId }) => !given.has(nodeId)).map(({ node }) => node))];
}
