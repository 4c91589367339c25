import { CellError, hasReason, UsageError } from "../../base/mod.ts";
import { BACKUP_KEY_SECRET, dataSettings } from "../../package/mod.ts";
import type { DeployPreview, KeepRequest, KeptService } from "../../service/agent_api/mod.ts";
import type {
  Context,
  DeployContext,
  DeployOptions,
  PinnedTarget,
  Prepared,
  PreviewedRelease,
  ReleaseOptions,
  Target,
} from "../model/mod.ts";
import { namingBreaks, sendPackage, sizeOf } from "../packages/mod.ts";
import { checkStage } from "../stage/mod.ts";
import { assertKeyCanBeShown } from "./backup_key.ts";
import { checkOwnDeployments } from "./own_deployments.ts";
import { assertAgentReads, assertSomeFit } from "./unfit_nodes.ts";
import { keepingGuards } from "./role_guards.ts";
import { previewShares } from "./spread_target.ts";

/** Whether the agent of the context runs on this machine, with this home. */
export function isLocalAgent({ remote }: Context, { on }: ReleaseOptions): boolean {
  return on === undefined && remote === undefined;
}

/** Uploads a package to the agents of the target, and asks them what would change. Throws if they would refuse it. */
export async function previewRelease(
  context: DeployContext,
  target: Target,
  prepared: Prepared,
  options: DeployOptions,
): Promise<PreviewedRelease> {
  const { source } = prepared;
  const previewed = target.kind === "cluster"
    ? await previewInCluster(context, target.pinned, prepared, options)
    : target.spread === undefined
    ? { preview: await previewOwn(context, prepared, options) }
    : await previewShares(context, target.spread, prepared, options, previewOwn);
  const release = { ...prepared, target, ...previewed };
  return typeof source === "string" ? release : keepingGuards(context, release, source);
}

/** Previews a release of a node's own service: on this node, or on the node of `--on`. */
async function previewOwn(
  context: Context,
  { built, request }: Prepared,
  options: ReleaseOptions,
): Promise<DeployPreview> {
  const { agent } = context;
  await assertAgentReads(agent, request);
  if (!isLocalAgent(context, options)) await sendPackage(agent, built);
  return await namingBreaks(context, request.service, () => agent.previewDeploy(request, options.canary));
}

/** Previews a release of a service, and adds its replica count and its placement or node to the request. */
async function previewInCluster(
  context: DeployContext,
  pinned: PinnedTarget | undefined,
  prepared: Prepared,
  options: DeployOptions,
): Promise<Pick<PreviewedRelease, "request" | "preview">> {
  const { agent } = context;
  const { built, isInApp } = prepared;
  const { service, config } = built;
  const request: KeepRequest = {
    ...prepared.request,
    ...pinned === undefined ? sizeOf(options, config.cluster, isInApp) : pinned.named && { node: pinned.named },
    ...options.canary !== undefined && { canary: options.canary },
    ...options.leaveData && { leaveData: true },
  };
  // Refuse a backup key that is given as an environment variable. The deploy would generate a random key as a secret,
  // which would override the variable.
  if (dataSettings(config)?.backup !== undefined && request.env?.[BACKUP_KEY_SECRET] !== undefined) {
    throw new UsageError(
      `${BACKUP_KEY_SECRET} is a secret, not a variable. Set it with: cell secret set ${service} ${BACKUP_KEY_SECRET}`,
    );
  }
  const before = await agent.kept(service);
  if (pinned === undefined && !before?.release) await checkOwnDeployments(context, prepared, before);
  await checkStage(context, request.package, before);
  await assertKeyCanBeShown(context, built);
  await assertAgentReads(agent, request);
  const alive = (await agent.members()).filter(({ state }) => state === "alive");
  // The agent refuses a pinned service that one of its nodes cannot run.
  if (pinned === undefined) await assertSomeFit(context, alive, request);
  const preview = await sendAndPreview(context, prepared, request, options, before).catch((error: unknown) => {
    if (!prepared.foundsStore || before !== null || !hasReason(error, "no-store")) throw error;
    return previewBeforeStore(context, request);
  });
  if (before?.copies !== undefined && !built.hasConfig && !dataSettings(config)) throw noConfigError(service);
  return { request, preview };
}

/**
 * Previews the deploy. To another machine it uploads the package first; the current release's package is uploaded only if
 * the node needs it.
 */
async function sendAndPreview(
  context: Context,
  { built }: Prepared,
  request: KeepRequest,
  options: DeployOptions,
  before: KeptService | null,
): Promise<DeployPreview> {
  const { agent } = context;
  const preview = () => namingBreaks(context, request.service, () => agent.previewKeep(request));
  if (isLocalAgent(context, options)) return await preview();
  const sendFirst = () => sendPackage(agent, built).then(preview);
  return await (before?.releases[0]?.package === built.sha256 ? preview().catch(sendFirst) : sendFirst());
}

/** Previews a new exactly-one service as one plain replica, because the agent refuses it until the store is founded. */
async function previewBeforeStore({ agent }: Context, request: KeepRequest): Promise<DeployPreview> {
  const preview = await agent.previewKeep({ ...request, keep: 1 });
  const changes = preview.changes.map((change) =>
    change.key === "cluster.keep" ? { ...change, after: "exactly-one" } : change
  );
  return { ...preview, changes };
}

function noConfigError(service: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `deploying ${service}: it has [cell.data], and this source has no cell.toml, so its data would no longer be copied. ` +
      "Put a cell.toml beside the source, with that table or without it",
  );
}
