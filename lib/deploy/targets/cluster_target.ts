import { CellError, hasReason, toCellError, UsageError } from "../../base/mod.ts";
import { BACKUP_KEY_SECRET, beforeReleaseOf, dataSettings, packageManifest } from "../../package/mod.ts";
import type { DeployPreview, KeepAnswer, KeepRequest, KeptService } from "../../service/agent_api/mod.ts";
import {
  fewNodesWarnings,
  mergedChanges,
  reportIfUnvisited,
  reportLastingMigration,
  reportOnSiteOfStayUp,
  reportOnStayUp,
  warnOfFiles,
  warnOfNodes,
  warnOfNoOffer,
  warnOfSeparateFiles,
  warnOfUnmigratedFiles,
  withScalingWarnings,
} from "../consequences/mod.ts";
import {
  type Context,
  type DeployContext,
  type DeployOptions,
  type PinnedTarget,
  type Prepared,
  type PreviewedRelease,
  report,
  RolloutError,
} from "../model/mod.ts";
import { namingBreaks, sendPackage, sizeOf } from "../packages/mod.ts";
import { attribute, authorOf, nodesIn, settleRelease, settleStoreMembers } from "../rollout/mod.ts";
import { checkStage } from "../stage/mod.ts";
import { assertKeyCanBeShown } from "./backup_key.ts";
import { provideStore } from "./data_store.ts";
import { isLocalAgent } from "./node_target.ts";
import { checkOwnDeployments } from "./own_deployments.ts";
import { assertAgentReads, assertSomeFit } from "./unfit_nodes.ts";

const ADVICE = "--parallel keeps the old species beside it, --force replaces it anyway";

/** Previews a release of a service, and adds its replica count and its placement or node to the request. */
export async function previewInCluster(
  context: DeployContext,
  pinned: PinnedTarget | undefined,
  prepared: Prepared,
  options: DeployOptions,
): Promise<PreviewedRelease> {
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
  if (before?.copies !== undefined && !built.hasConfig) throw noConfigError(service);
  return { ...prepared, request, placement: { kind: "cluster", ...pinned && { pinned } }, previews: [{ preview }] };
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
  const preview = () => namingBreaks(context, request.service, () => agent.previewKeep(request), ADVICE);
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

/** Records a release in the cluster, which places the replicas and rolls it out. Throws like `settleRelease`. */
export async function releaseInCluster(
  context: DeployContext,
  release: PreviewedRelease,
  options: DeployOptions,
): Promise<void> {
  const { agent } = context;
  const { request, previews } = release;
  const { service } = request;
  const before = await agent.kept(service);
  const data = dataSettings(packageManifest(request.package));
  if (data) {
    await provideStore(context, service).catch((error: unknown) => {
      // For a service that already has copies of its data, a store failure is only a warning. After
      // `cell data takeover` the service runs without a store, and may need a new release.
      if (before?.copies === undefined) throw error;
      report(context, "store-unavailable", service, toCellError(error).message);
    });
  }
  const author = await authorOf(release.source);
  const record = () => namingBreaks(context, service, () => agent.keep(request), ADVICE);
  const answer = {
    ...await withScalingWarnings(context, request, undefined, record),
    changes: mergedChanges(previews),
  };
  await attribute(context, answer, author);
  context.emit({ kind: "accepted", answer, request });
  if (options.keep === undefined && request.keep !== undefined && before !== null && before.keep !== request.keep) {
    const text = `${service}: keep goes from ${before.keep} to ${request.keep}, as cell.toml says`;
    report(context, "keep-changed", service, text);
  }
  await warnOfFiles(context, service, before);
  const recorded = data && await agent.kept(service);
  if (recorded) {
    report(context, "copies-missing", service, fewNodesWarnings(recorded, (await agent.fleet()).nodes, data));
  }
  const kept = await settleRelease(context, answer, options, before).catch((error: unknown) => {
    if (data && answer.action === "created" && error instanceof RolloutError) error.message += firstDataAdvice(release);
    if (answer.action !== "unchanged" && error instanceof RolloutError) reportLastingMigration(context, release);
    throw error;
  });
  if (kept === undefined) return;
  if (data) await settleStoreMembers(context, context.openStore);
  const holders = nodesIn(kept, "up").map(({ node }) => node);
  if (data) await reportOnStayUp(context, service, data, holders);
  else await reportOnSiteOfStayUp(context, packageManifest(request.package), kept, holders);
  if (!kept.isPinned && packageManifest(request.package).image) {
    await (await import("../images/mod.ts")).shipToCopies(context, release);
  }
  await warnOfNodes(context, service, nodesIn(kept, "up"));
  if (!kept.isStopped) await reportOnRunning(context, release, answer, before, kept);
  if (kept.isPinned) await warnOfNoOffer(context, service, release.built.config);
  await context.emit({ kind: "up", answer, kept });
}

/** Reports what is known only once a release runs on all its nodes. */
async function reportOnRunning(
  context: Context,
  release: PreviewedRelease,
  { action }: KeepAnswer,
  before: KeptService | null,
  kept: KeptService,
): Promise<void> {
  const manifest = packageManifest(release.request.package);
  if (action !== "unchanged" && beforeReleaseOf(manifest)) warnOfUnmigratedFiles(context, kept);
  if (action !== "swapping") return;
  // A service that was `exactly-one` gets more replicas only after its new release has succeeded.
  if (before?.keep === "exactly-one") warnOfSeparateFiles(context, before, kept);
  await reportIfUnvisited(context, release);
}

function firstDataAdvice({ source, isInApp }: PreviewedRelease): string {
  const deploy = isInApp ? `deploy the folder ${source} alone` : "deploy";
  return `\nIf it needs other data to start: ${deploy} with --instances 0, then cell data push or cell data restore`;
}

function noConfigError(service: string): CellError {
  return new CellError(
    "FAILED_PRECONDITION",
    `deploying ${service}: it has [cell.data], and this source has no cell.toml, so its data would no longer be copied. ` +
      "Put a cell.toml beside the source, with that table or without it",
  );
}
