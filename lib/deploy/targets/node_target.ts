import type { DeployAnswer, Progress } from "../../service/agent_api/mod.ts";
import {
  downtimeOf,
  mergedChanges,
  reportIfUnvisited,
  warnOfFilesElsewhere,
  warnOfNoOffer,
  warnOfPorts,
  withScalingWarnings,
} from "../consequences/mod.ts";
import {
  type Context,
  type Prepared,
  type PreviewedRelease,
  type Release,
  type ReleaseOptions,
  report,
  TaskProgress,
} from "../model/mod.ts";
import { deployPackage, previewPackage, sendPackage } from "../packages/mod.ts";
import { attribute, authorOf, followRelease, othersBeside, takeoverText } from "../rollout/mod.ts";
import { settleRole } from "./role_target.ts";
import { assertAgentReads } from "./unfit_nodes.ts";

/** Whether the agent of the context runs on this machine, with this home. */
export function isLocalAgent({ remote }: Context, { on }: ReleaseOptions): boolean {
  return on === undefined && remote === undefined;
}

/** Previews a release on a single node: this one, or the node of `--on`. */
export async function previewOnNode(
  context: Context,
  prepared: Prepared,
  options: ReleaseOptions,
): Promise<PreviewedRelease> {
  const { source, built, request } = prepared;
  const { service } = built;
  await assertAgentReads(context.agent, request);
  if (!isLocalAgent(context, options)) {
    using progress = new TaskProgress(context);
    progress.update(`sending ${service} to ${options.on ?? "the server"}`);
    await sendPackage(context.agent, built);
  }
  if (typeof source === "string") await warnOfFilesElsewhere(context, service);
  const preview = await previewPackage(context, request, options);
  if (options.dryRun && preview.isSwap) {
    const text = `${service} is deployed already: a deploy makes a release which ${takeoverText(options)}`;
    report(context, "would-swap", service, text);
  }
  return { ...prepared, placement: { kind: "node" }, previews: [{ preview }] };
}

/** Deploys on a single node. Throws ABORTED if the release fails or is replaced. */
export async function releaseOnNode(
  context: Context,
  release: PreviewedRelease,
  options: ReleaseOptions,
): Promise<void> {
  const { mode, source, built, request, previews } = release;
  const author = await authorOf(source);
  const answer = await withScalingWarnings(
    context,
    request,
    options.on,
    () => deployPackage(context, request, options),
  );
  await attribute(context, answer, author);
  const { service } = answer;
  const last = await followAnswer(context, answer, mode, options);
  const beside = last === undefined ? [] : await othersBeside(context.agent, answer);
  if (last !== undefined) {
    if (answer.action !== "swapping") await warnOfPorts(context, service);
    await settleRole(context, source, service, last.up);
  }
  await warnOfNoOffer(context, service, built.config);
  const gapMs = last === undefined ? null : await reportUp(context, answer, last.up);
  const outcome = { ...answer, package: built.sha256, up: last?.up ?? null, gapMs, changes: mergedChanges(previews) };
  await context.emit({ kind: "node-outcome", outcome, beside });
  if (!options.detach && answer.action === "swapping") await reportIfUnvisited(context, release);
}

/** Emits a node's answer and warnings, and follows the release unless it is detached. Throws like `followRelease`. */
export async function followAnswer(
  context: Context,
  answer: DeployAnswer,
  mode: Release["mode"],
  options: ReleaseOptions,
): Promise<Progress | undefined> {
  const { service, sandboxWarnings = [] } = answer;
  report(context, "sandbox-weak", service, sandboxWarnings.map((line) => `${service}: ${line}`));
  context.emit({ kind: "node-accepted", answer, mode, options });
  return options.detach ? undefined : await followRelease(context, answer, options.on);
}

/**
 * Emits that a release is up, and warns if the service has lost a port that was open before. Returns the downtime in
 * milliseconds; null if there was none or it is unknown.
 */
export async function reportUp(context: Context, answer: DeployAnswer, up: number): Promise<number | null> {
  const { service, action } = answer;
  const downtimeMs = action === "swapping" ? await downtimeOf(context, service) : null;
  if (action === "swapping") await warnOfPorts(context, service);
  await context.emit({ kind: "up-on-node", answer, up, downtimeMs });
  return downtimeMs;
}
