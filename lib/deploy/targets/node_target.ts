import type { DeployAnswer, KeepAnswer, KeepRequest } from "../../service/agent_api/mod.ts";
import {
  mergedChanges,
  reportIfUnvisited,
  warnOfNoOffer,
  warnOfPorts,
  withScalingWarnings,
} from "../consequences/mod.ts";
import { type Context, type Prepared, type PreviewedRelease, type ReleaseOptions, report } from "../model/mod.ts";
import { deployPackage, previewPackage, sendPackage } from "../packages/mod.ts";
import { attribute, authorOf, ownAnswer, settleRelease } from "../rollout/mod.ts";
import { assertAgentReads } from "./unfit_nodes.ts";

/** Whether the agent of the context runs on this machine, with this home. */
export function isLocalAgent({ remote }: Context, { on }: ReleaseOptions): boolean {
  return on === undefined && remote === undefined;
}

/** Previews a release of a node's own service: on this node, or on the node of `--on`. */
export async function previewOnNode(
  context: Context,
  prepared: Prepared,
  options: ReleaseOptions,
): Promise<PreviewedRelease> {
  const { built, request } = prepared;
  await assertAgentReads(context.agent, request);
  if (!isLocalAgent(context, options)) await sendPackage(context.agent, built);
  const preview = await previewPackage(context, request, options);
  return { ...prepared, placement: { kind: "node" }, previews: [{ preview }] };
}

/** Deploys a node's own service. Returns the number of instances that are up. Throws like `settleRelease`. */
export async function releaseOnNode(
  context: Context,
  release: PreviewedRelease,
  options: ReleaseOptions,
): Promise<number> {
  const { source, built, request, previews } = release;
  const { service } = built;
  const author = await authorOf(source);
  const taken = await withScalingWarnings(context, request, options.on, () => deployPackage(context, request, options));
  await attribute(context, taken, author);
  const answer = { ...reportAnswer(context, taken, options), changes: mergedChanges(previews) };
  const kept = await settleRelease(context, answer, options);
  await warnOfNoOffer(context, service, built.config);
  if (kept === undefined) return 0;
  await warnOfPorts(context, service);
  if (answer.action === "swapping") await reportIfUnvisited(context, release);
  await context.emit({ kind: "up", answer, kept });
  return kept.up;
}

/** Emits a node's answer to a deploy and its warnings, and returns the answer in the cluster's terms. */
export function reportAnswer(
  context: Context,
  taken: DeployAnswer,
  request: Pick<KeepRequest, "parallel" | "canary">,
): KeepAnswer {
  const { service, sandboxWarnings = [] } = taken;
  const answer = ownAnswer(taken);
  report(context, "sandbox-weak", service, sandboxWarnings.map((line) => `${service}: ${line}`));
  context.emit({ kind: "accepted", answer, request });
  return answer;
}
