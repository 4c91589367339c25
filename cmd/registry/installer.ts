import type { Context, ReleaseOptions } from "../../lib/deploy/model/mod.ts";
import { installReleases } from "../../lib/deploy/targets/mod.ts";
import type { DeployReleases } from "../../lib/registry/mod.ts";
import type { DeployPreview } from "../../lib/service/agent_api/mod.ts";
import type { KnownFinding } from "../../lib/service/findings/mod.ts";
import { confirmPlan } from "../deploy_output/confirm_plan.ts";
import { printingContext, type PrintOptions } from "../deploy_output/print_event.ts";

type InstallerOptions = ReleaseOptions & PrintOptions & {
  /** Whether the user has to agree before a release loosens a protection. @default false */
  readonly asks?: boolean | undefined;
};

/**
 * Returns a function that deploys an installation's releases to this node, or to the node of `--on`. It appends the
 * agent's previews to `previews`.
 */
export function installer(options: InstallerOptions, previews: DeployPreview[] = []): DeployReleases {
  return async (agent, requests) => {
    const printing = printingContext(agent, options);
    const findings: KnownFinding[] = [];
    const emit: Context["emit"] = (event) => {
      if (event.kind === "finding") findings.push(event);
      return printing.emit(event);
    };
    const confirm = (): Promise<void> => confirmPlan({ findings }, options.asks ? undefined : true);
    const installed = await installReleases({ ...printing, emit }, requests, options, confirm);
    previews.push(...installed.previews);
    return installed.answers;
  };
}
