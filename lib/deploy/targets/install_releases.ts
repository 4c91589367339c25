import { packageSchema, readArchive } from "../../package/mod.ts";
import type { DeployAnswer, DeployPreview, InstallRequest } from "../../service/agent_api/mod.ts";
import { reportChanges, warnOfPorts } from "../consequences/mod.ts";
import type { Context, ReleaseOptions } from "../model/mod.ts";
import { attribute, settleSideRelease } from "../rollout/mod.ts";
import { isLocalAgent, reportAnswer } from "./node_target.ts";

/**
 * Deploys packages from the registry to one node. The registry has planned them, and the agent takes all or none.
 * Returns the agent's previews and, except in a dry run, its answers. `confirm` may throw before anything changes.
 */
export async function installReleases(
  context: Context,
  requests: InstallRequest[],
  options: ReleaseOptions,
  confirm: () => Promise<void>,
): Promise<{ previews: DeployPreview[]; answers?: DeployAnswer[] }> {
  const { agent } = context;
  const packages = await Promise.all(
    requests.map(async (one) => ({ service: one.name, schema: await packageSchema(one.package) })),
  );
  for (const { package: sha256 } of isLocalAgent(context, options) ? [] : requests) {
    await agent.storePackage(sha256, readArchive(sha256));
  }
  const previews = await agent.previewInstall(requests);
  await reportChanges(context, previews.map((preview) => ({ preview })), packages, options.dryRun === true);
  if (options.dryRun) return { previews };
  await confirm();
  const answers = await agent.install(requests);
  for (const answer of answers) await attribute(context, answer);
  for (const [index, answer] of answers.entries()) {
    if (answer.action === "unchanged") continue;
    const accepted = reportAnswer(context, answer, { ...options, ...requests[index]!.parallel && { parallel: true } });
    if (options.detach) continue;
    const kept = await settleSideRelease(context, accepted);
    if (answer.action === "swapping") await warnOfPorts(context, answer.service);
    await context.emit({ kind: "up", answer: accepted, kept });
  }
  return { previews, answers };
}
