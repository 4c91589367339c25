/** Hands a request to the agent of one node. */
import { CellError, withReason } from "../../base/mod.ts";
import type { Change } from "../../schema/mod.ts";
import type { DeployAnswer, DeployPreview, ScaledDeployRequest } from "../../service/agent_api/mod.ts";
import { MOVED_NAMES_ADVICE } from "../../service/proxy_protocol/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import type { Context, DeployOptions, ReleaseOptions, Reporter } from "../model/mod.ts";
import { rolePackage } from "./build.ts";
import { requestOf } from "./request.ts";
import { sendPackage } from "./upload.ts";

const NODE_ADVICE = "--parallel runs the new beside the old, each for its own callers; --force replaces whatever runs";

/** Deploys on one node. Throws like `namingBreaks`. */
export function deployPackage(
  context: Context,
  request: ScaledDeployRequest,
  { canary }: Pick<ReleaseOptions, "canary">,
): Promise<DeployAnswer> {
  const { agent } = context;
  const { scaling: given, ...plain } = request;
  // `near` is a key of [cell.cluster], which a deploy to one node does not use.
  const { nearMs: _, ...ofLoad } = given ?? {};
  const scaling = given && ofLoad;
  const deploy = (): Promise<DeployAnswer> => {
    if (scaling !== undefined) return agent.deployScaled({ ...plain, scaling }, canary);
    return canary === undefined ? agent.deploy(plain) : agent.deployCanary(plain, canary);
  };
  return namingBreaks(context, request.service, deploy, NODE_ADVICE);
}

/** Starts a built-in role that Cell itself needs on the node of the context, without checks and without waiting. */
export async function startRole(context: Context, role: RoleEntry, options: DeployOptions = {}): Promise<void> {
  const built = await rolePackage(role);
  await sendPackage(context.agent, built);
  await deployPackage(context, requestOf({ mode: "deploy" }, built, options), {});
}

/** Asks one node what `deployPackage` would change. Throws like `namingBreaks`. */
export function previewPackage(
  context: Context,
  request: ScaledDeployRequest,
  { canary }: Pick<ReleaseOptions, "canary">,
): Promise<DeployPreview> {
  return namingBreaks(context, request.service, () => context.agent.previewDeploy(request, canary), NODE_ADVICE);
}

/**
 * Runs `deploy`. If the agent refuses because of breaking changes, emits them and rethrows the error
 * with `advice`.
 */
export async function namingBreaks<Answer>(
  context: Reporter,
  service: string,
  deploy: () => Promise<Answer>,
  advice: string,
): Promise<Answer> {
  try {
    return await deploy();
  } catch (error) {
    const refusal = refusalOf(error);
    if (refusal === undefined) throw error;
    const { changes, release, isSameSpecies } = refusal;
    context.emit({ kind: "breaking-changes", changes });
    const breaking = changes.filter(({ compatible }) => !compatible).length;
    throw withReason(
      new CellError(
        "FAILED_PRECONDITION",
        `${release === undefined ? "" : `release ${release} of `}${service} has callers that ${breaking} ${
          breaking === 1 ? "change breaks" : "changes break"
        }. ${isSameSpecies ? MOVED_NAMES_ADVICE : advice}`,
        { cause: error },
      ),
      { kind: "breaking-changes" },
    );
  }
}

/**
 * Extracts from a refusal the breaking changes and the running release that they break. Older agents do not report the
 * release.
 */
export function refusalOf(
  error: unknown,
): { changes: Change[]; release: number | undefined; isSameSpecies: boolean } | undefined {
  if (!(error instanceof CellError) || error.code !== "FAILED_PRECONDITION") return undefined;
  const data = error.data as { changes?: unknown; release?: unknown; isSameSpecies?: unknown } | null | undefined;
  if (!Array.isArray(data?.changes)) return undefined;
  return {
    changes: data.changes as Change[],
    release: typeof data.release === "number" ? data.release : undefined,
    isSameSpecies: data.isSameSpecies === true,
  };
}
