/** Deploys a role to several nodes, by one deploy for each node's share of the instances. */
import { amended, compareText, mapConcurrent, nameList, sum, toCellError } from "../../base/mod.ts";
import type { DeployPreview } from "../../service/agent_api/mod.ts";
import { connectToAgent, NODES_AT_ONCE_MAX } from "../../service/agent_client/mod.ts";
import {
  type Context,
  type DeployContext,
  type DeployOptions,
  type Outcome,
  type Prepared,
  type PreviewedRelease,
  report,
  RolloutError,
  type Spreading,
} from "../model/mod.ts";

/** Calls `previewOne` for each node with a share. Throws the first refusal, before any node has changed. */
export async function previewShares(
  context: Context,
  { shares }: Spreading,
  prepared: Prepared,
  options: DeployOptions,
  previewOne: (context: Context, share: Prepared, options: DeployOptions) => Promise<DeployPreview>,
): Promise<Pick<PreviewedRelease, "preview" | "nodePreviews">> {
  const previews = await mapConcurrent(shares, NODES_AT_ONCE_MAX, async ({ member: { id, name }, counts }) => {
    try {
      await using agent = await connectToAgent({ node: id });
      const share = { ...prepared, request: { ...prepared.request, ...counts } };
      return [name, await previewOne({ ...context, agent }, share, { ...options, on: name })] as const;
    } catch (thrown) {
      const error = toCellError(thrown);
      throw amended(error, { message: `${name}: ${error.message}` });
    }
  });
  return { preview: mergedPreview(previews.map(([, preview]) => preview)), nodePreviews: new Map(previews) };
}

/** Adds the nodes' previews up. A node that gets its first instance loses nothing, so it counts only if all are new. */
function mergedPreview(all: readonly DeployPreview[]): DeployPreview {
  const running = all.filter(({ isNew }) => !isNew);
  const compared = running.length > 0 ? running : all;
  const changes = new Map(compared.flatMap((one) => one.changes).map((change) => [JSON.stringify(change), change]));
  const lines = (
    field: "warnings" | "sandboxWarnings" | "turnsOff",
  ) => [...new Set(all.flatMap((one) => one[field] ?? []))];
  return {
    ...compared[0]!,
    changes: [...changes.values()],
    warnings: lines("warnings"),
    sandboxWarnings: lines("sandboxWarnings"),
    turnsOff: lines("turnsOff"),
  };
}

/**
 * Calls `rollOut` for each node's share, and emits one outcome. Returns the number of instances that are up. If one node
 * fails it throws, and the others keep the release.
 */
export async function releaseShares(
  context: DeployContext,
  { shares, away }: Spreading,
  release: PreviewedRelease,
  options: DeployOptions,
  rollOut: (context: DeployContext, share: PreviewedRelease, options: DeployOptions) => Promise<number>,
): Promise<number> {
  const { service } = release.built;
  const outcomes: Outcome[] = [];
  const failures = away.map(({ name, id, state }) => ({ node: name, nodeId: id, reason: state as string }));
  const counts = await mapConcurrent(shares, NODES_AT_ONCE_MAX, async ({ member: { id, name }, counts }) => {
    const emit: Context["emit"] = (event) => {
      if (event.kind === "outcome") outcomes.push(event.outcome);
      else if (event.kind !== "accepted") return context.emit(event.kind === "up" ? { ...event, on: name } : event);
    };
    try {
      await using agent = await connectToAgent({ node: id });
      const share = { ...release, request: { ...release.request, ...counts } };
      return await rollOut({ ...context, agent, emit }, share, { ...options, on: name });
    } catch (error) {
      failures.push({ node: name, nodeId: id, reason: toCellError(error).message });
      return 0;
    }
  });
  if (outcomes.length > 0) {
    await context.emit({ kind: "outcome", outcome: { ...mergedOutcome(outcomes), skipped: failures } });
  }
  const others = (await context.agent.discover(service))
    .filter(({ nodeId }) => !shares.some(({ member }) => member.id === nodeId)).map(({ node }) => node);
  if (others.length > 0) {
    const text = `${service} also runs on ${nameList([...new Set(others)])}, which this deploy does not include`;
    report(context, "also-deployed-elsewhere", service, `${text}: cell rm ${service} --on NODE`);
  }
  // A node that is away returns with the release that it had.
  const isReplaced = outcomes.some(({ action }) => action === "swapping");
  const behind = isReplaced ? failures : failures.slice(away.length);
  if (behind.length === 0) return sum(counts);
  const headline = `${service} lacks its new release on ${nameList(behind.map(({ node }) => node))}. ` +
    "Deploy it again when that is fixed: nodes that are up to date do not change";
  throw new RolloutError([headline, ...behind.map(({ node, reason }) => `  ${node}: ${reason}`)].join("\n"));
}

/** Adds the nodes' outcomes up. Each node numbers its releases, so the release is that of one that has changed. */
function mergedOutcome(outcomes: readonly Outcome[]): Outcome {
  const total = (field: "keep" | "wanted" | "up"): number => sum(outcomes.map((one) => Number(one[field])));
  const first = outcomes.find(({ action }) => action !== "unchanged") ?? outcomes[0]!;
  return {
    ...first,
    keep: total("keep"),
    wanted: total("wanted"),
    up: first.up === null ? null : total("up"),
    nodes: outcomes.flatMap(({ nodes }) => nodes).sort((a, b) => compareText(a.node, b.node)),
    undone: outcomes.find(({ undone }) => undone)?.undone ?? null,
  };
}
