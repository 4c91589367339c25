import type { DeployAnswer, DeployPreview, InstallRequest } from "../../lib/service/agent_api/mod.ts";
import { unlessTooOld } from "../../lib/service/agent_client/mod.ts";
import { packageSchema, readArchive } from "../../lib/project/package/mod.ts";
import type { DeployReleases } from "../../lib/registry/mod.ts";
import type { ReleaseOptions } from "./deploy_options.ts";
import { followAnswer, reportOnNode } from "./node_target.ts";
import { deployTo, type Target } from "./pipeline.ts";
import { remoteSession } from "../remote/current_session.ts";

/**
 * Returns a function that deploys an installation's releases to this node, or to the node of `--on`. It appends the
 * agent's previews to `previews`.
 */
export function installer(options: ReleaseOptions, previews: DeployPreview[] = []): DeployReleases {
  const target: Target<InstallRequest[], DeployAnswer[]> = {
    async preview(agent, requests) {
      for (const { package: sha256 } of options.on === undefined && remoteSession() === undefined ? [] : requests) {
        await agent.storePackage(sha256, readArchive(sha256));
      }
      const answers = await unlessTooOld(agent.previewInstall(requests));
      previews.push(...answers ?? []);
      return (answers ?? [undefined]).map((preview) => ({ preview }));
    },
    async apply(agent, requests) {
      const answers = await agent.install(requests);
      for (const [index, answer] of answers.entries()) {
        // Following the progress of an unchanged service would report an earlier release's failure.
        if (answer.action === "unchanged") continue;
        const parallel = requests[index]!.parallel ? { parallel: true } as const : {};
        const last = await followAnswer(agent, answer, "deploy", { ...options, ...parallel });
        await reportOnNode(agent, answer, last?.up ?? 0, options);
      }
      return answers;
    },
  };
  return async (agent, requests) => {
    const packages = await Promise.all(
      requests.map(async (one) => ({ service: one.name, schema: await packageSchema(one.package) })),
    );
    return (await deployTo(target, agent, requests, packages, options)).report;
  };
}
