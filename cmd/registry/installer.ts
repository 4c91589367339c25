import type { ReleaseOptions } from "../../lib/deploy/model/mod.ts";
import { installReleases } from "../../lib/deploy/targets/mod.ts";
import type { DeployReleases } from "../../lib/registry/mod.ts";
import type { DeployPreview } from "../../lib/service/agent_api/mod.ts";
import { printingContext, type PrintOptions } from "../deploy_output/print_event.ts";

/**
 * Returns a function that deploys an installation's releases to this node, or to the node of `--on`. It appends the
 * agent's previews to `previews`.
 */
export function installer(options: ReleaseOptions & PrintOptions, previews: DeployPreview[] = []): DeployReleases {
  return async (agent, requests) => {
    const installed = await installReleases(printingContext(agent, options), requests, options);
    previews.push(...installed.previews);
    return installed.answers;
  };
}
