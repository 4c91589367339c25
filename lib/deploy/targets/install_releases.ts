import { packageSchema, readArchive } from "../../package/mod.ts";
import type { DeployAnswer, DeployPreview, InstallRequest } from "../../service/agent_api/mod.ts";
import { reportChanges, warnOfPorts } from "../consequences/mod.ts";
import { type Context, type ReleaseOptions, report } from "../model/mod.ts";
import { attribute, ownAnswer, settleSideRelease } from "../rollout/mod.ts";
import { isLocalAgent } from "./preview_release.ts";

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
  for (const { package: sha256 } of isLocalAgent(context, options) ? [] : requests) {
    await agent.storePackage(sha256, readArchive(sha256));
  }
  const previews = await agent.previewInstall(requests);
  const packages = previews.map(async (preview, index) => ({
    preview,
    schema: await packageSchema(requests[index]!.package),
  }));
  await reportChanges(context, await Promise.all(packages), options.dryRun === true);
  if (options.dryRun) return { previews };
  await confirm();
  const answers = await agent.install(requests);
  for (const answer of answers) await attribute(context, answer);
  for (const [index, answer] of answers.entries()) {
    if (answer.action === "unchanged") continue;
    const accepted = ownAnswer(answer);
    context.emit({ kind: "accepted", answer: accepted, request: requests[index]! });
    if (options.detach) {
      report(context, "release-warning", answer.service, accepted.warnings);
      continue;
    }
    const kept = await settleSideRelease(context, accepted);
    if (answer.action === "swapping") await warnOfPorts(context, answer.service);
    await context.emit({ kind: "up", answer: accepted, kept });
  }
  return { previews, answers };
}
