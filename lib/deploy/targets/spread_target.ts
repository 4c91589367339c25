import { CellError, mapConcurrent, nameList, sum } from "../../base/mod.ts";
import type { Change } from "../../schema/mod.ts";
import type { Member, ScaledDeployRequest } from "../../service/agent_api/mod.ts";
import { type AgentClient, askNodes, connectToAgent, NODES_AT_ONCE_MAX } from "../../service/agent_client/mod.ts";
import {
  mergedChanges,
  reportIfUnvisited,
  warnOfBareNodes,
  warnOfNodes,
  withScalingWarnings,
} from "../consequences/mod.ts";
import {
  type Context,
  type Prepared,
  type PreviewedRelease,
  type ReleaseOptions,
  report,
  type Share,
  type ShareOutcome,
  type Spreading,
  type SpreadPlacement,
  TaskProgress,
} from "../model/mod.ts";
import { deployPackage, previewPackage, sendPackage } from "../packages/mod.ts";
import { attribute, authorOf, progressText } from "../rollout/mod.ts";
import { settleRole } from "./role_target.ts";
import { assertAll, assertNoneSkipped } from "./spread_outcome.ts";
import { placeShares } from "./spread_shares.ts";

/** Previews a release on each node with a share. Only a dry run throws a node's error, which recurs in the release. */
export async function previewSpread(
  context: Context,
  spreading: Spreading,
  prepared: Prepared,
  options: ReleaseOptions,
): Promise<PreviewedRelease> {
  const { built, request } = prepared;
  const { service } = built;
  const { shares, away } = await placeShares(context, spreading, request);
  report(context, "sending", service, `sending ${service} to ${nameList(shares.map(({ member }) => member.name))}`);
  const emit = options.dryRun ? context.emit : () => {};
  const answers = (await mapConcurrent(shares, NODES_AT_ONCE_MAX, async (share) => {
    try {
      await using agent = await connectToAgent({ node: share.member.id });
      await sendPackage(agent, built);
      const preview = await previewPackage({ ...context, agent, emit }, requestFor(request, share), options);
      return [{ member: share.member, preview }];
    } catch (error) {
      if (options.dryRun || !(error instanceof CellError)) throw error;
      return [];
    }
  })).flat();
  const previews = answers.map(({ member, preview }) => ({ node: member.name, preview }));
  await warnOfBareNodes(context, request, previews.filter(({ preview }) => preview.isNew).map(({ node }) => node));
  const previewed = answers.map(({ member }) => member.id);
  return { ...prepared, placement: { kind: "spread", shares, away, previewed }, previews };
}

/** Deploys each node's share. If one node fails it throws, and the others keep the release. */
export async function releaseSpread(
  context: Context,
  placement: SpreadPlacement,
  release: PreviewedRelease,
  options: ReleaseOptions,
): Promise<void> {
  const { source, previews, built: { service, species, sha256 } } = release;
  const { shares, away } = placement;
  const nodes = await deployShares(withoutRepeatedBreaks(context), placement, release, options);
  const skipped = away.map(({ name, id, state }) => ({ node: name, nodeId: id, reason: state }));
  const outcome = { service, species, package: sha256, nodes, skipped, changes: mergedChanges(previews) };
  await context.emit({ kind: "spread-outcome", outcome });
  await warnOfNodes(context, service, nodes.filter(({ error }) => error === null));
  assertAll(service, nodes);
  const others = await nodesWithout(context.agent, service, shares);
  if (others.length > 0) context.emit({ kind: "outside-spread", service, nodes: others });
  if (!options.detach) await settleRole(context, source, service, sum(shares.map(({ replicas }) => replicas)));
  assertNoneSkipped(service, nodes, away.map(({ name }) => name));
  if (!options.detach && nodes.some(({ action }) => action === "swapping")) await reportIfUnvisited(context, release);
}

/** Deploys on a few nodes at a time, as one task. */
async function deployShares(
  context: Context,
  { shares, previewed }: SpreadPlacement,
  { built, source, request: whole }: Prepared,
  options: ReleaseOptions,
): Promise<ShareOutcome[]> {
  const author = await authorOf(source);
  const { service } = built;
  using progress = new TaskProgress(context);
  let done = 0;
  return await mapConcurrent(shares, NODES_AT_ONCE_MAX, async (share) => {
    const { member: { id, name, region, zone }, replicas } = share;
    const tell = (text: string): void => progress.update(`${done} of ${shares.length} nodes done; ${name}: ${text}`);
    const unknown = { release: null, action: null, up: null, error: null, oldRelease: null };
    const outcome: ShareOutcome = { node: name, nodeId: id, region, zone, replicas, ...unknown };
    try {
      await using agent = await connectToAgent({ node: id });
      const there = { ...context, agent };
      if (!previewed.includes(id)) await sendPackage(agent, built);
      const request = requestFor(whole, share);
      const deploy = () => deployPackage(there, request, options);
      // Report the scaling warnings of the first node only, since all nodes get the same scaling rules.
      const answer = await (share === shares[0] ? withScalingWarnings(there, request, name, deploy) : deploy());
      await attribute(there, answer, author);
      if (!previewed.includes(id)) {
        const text = `${name} has taken the release, and did not say what it changes`;
        report(context, "released-without-preview", service, text);
      }
      outcome.release = answer.release;
      outcome.action = answer.action;
      if (!options.detach) outcome.up = await settle(agent, answer.service, tell);
    } catch (error) {
      if (!(error instanceof CellError)) throw error;
      outcome.error = { code: error.code, message: error.message };
      outcome.oldRelease = await oldReleaseOn(share.member, service, outcome.release);
    }
    done++;
    return outcome;
  });
}

/** Returns a context that emits each breaking change once, since every node reports the same ones. */
function withoutRepeatedBreaks(context: Context): Context {
  const seen = new Set<string>();
  const isNew = ({ path, message }: Change): boolean => seen.size < seen.add(`${path}: ${message}`).size;
  return {
    ...context,
    emit: (event) =>
      context.emit(event.kind === "breaking-changes" ? { ...event, changes: event.changes.filter(isNew) } : event),
  };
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
