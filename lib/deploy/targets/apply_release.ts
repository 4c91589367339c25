import { toCellError } from "../../base/mod.ts";
import { beforeReleaseOf, dataSettings, hostFoldersOf, packageManifest } from "../../package/mod.ts";
import type { KeepAnswer, KeptService } from "../../service/agent_api/mod.ts";
import {
  acceptUnfitRuns,
  fewNodesWarnings,
  noteMissingBackup,
  reportIfUnvisited,
  reportLastingMigration,
  reportOnSiteOfStayUp,
  reportOnStayUp,
  warnOfBackup,
  warnOfFiles,
  warnOfHostFolders,
  warnOfNodes,
  warnOfNoOffer,
  warnOfPorts,
  warnOfSeparateFiles,
  warnOfUnmigratedFiles,
  withScalingWarnings,
} from "../consequences/mod.ts";
import {
  type Context,
  type DeployContext,
  type DeployOptions,
  type PreviewedRelease,
  report,
  RolloutError,
} from "../model/mod.ts";
import { namingBreaks } from "../packages/mod.ts";
import { attribute, authorOf, nodesIn, ownAnswer, settleRelease, settleStoreMembers } from "../rollout/mod.ts";
import { withBackupKey } from "./backup_key.ts";
import { provideStore } from "./data_store.ts";
import { releaseShares } from "./spread_target.ts";

/** Rolls a release out, and follows it unless it is detached. Throws if it fails. */
export async function applyRelease(
  context: DeployContext,
  release: PreviewedRelease,
  options: DeployOptions,
): Promise<void> {
  const { source, built, target } = release;
  const { service } = built;
  const up = target.kind === "node" && target.spread !== undefined
    ? await releaseShares(context, target.spread, release, options, rollOut)
    : await withBackupKey(context, built, options, () => rollOut(context, release, options));
  if (typeof source !== "string" && source.settle !== undefined && up > 0) {
    report(context, "role-warning", service, await source.settle(service, up));
  }
  await reportOnBackup(context, release, options);
}

/** Hands a release to the agent, and follows it. Returns the number of instances that are up. Throws like `settleRelease`. */
async function rollOut(
  context: DeployContext,
  release: PreviewedRelease,
  options: DeployOptions,
): Promise<number> {
  const { agent } = context;
  const { request, preview, target } = release;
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
  if (options.force) await acceptUnfitRuns(context, preview);
  const answer = { ...await submit(context, release, options), changes: preview.changes };
  await attribute(context, answer, author);
  context.emit({ kind: "accepted", answer, request: options });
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
  if (kept === undefined) return 0;
  if (data) await settleStoreMembers(context, context.openStore);
  const holders = nodesIn(kept, "up").map(({ node }) => node);
  if (data) await reportOnStayUp(context, service, data, holders);
  else await reportOnSiteOfStayUp(context, packageManifest(request.package), kept, holders);
  if (!kept.isPinned && packageManifest(request.package).image) {
    await (await import("../images/mod.ts")).shipToCopies(context, release);
  }
  // The answer for a node's own service has had the warnings about its sandbox.
  await (target.kind === "node" ? warnOfPorts(context, service) : warnOfNodes(context, service, nodesIn(kept, "up")));
  if (!kept.isStopped) await reportOnRunning(context, release, answer, before, kept);
  await warnOfNoOffer(context, service, release.built.config, target.kind === "node" ? undefined : kept.holders);
  await context.emit({ kind: "up", answer, kept });
  return kept.up;
}

/** Has the agent record a release: in the cluster, which places and rolls it out, or as its node's own. */
function submit(context: Context, { target, request }: PreviewedRelease, options: DeployOptions): Promise<KeepAnswer> {
  const { agent } = context;
  const isOwn = target.kind === "node";
  const record = () => isOwn ? agent.deployScaled(request, options.canary).then(ownAnswer) : agent.keep(request);
  const on = isOwn ? options.on : undefined;
  return withScalingWarnings(context, request, on, () => namingBreaks(context, request.service, record));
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

async function reportOnBackup(
  context: Context,
  { built, preview }: PreviewedRelease,
  { detach }: DeployOptions,
): Promise<void> {
  const { service, config } = built;
  if (hostFoldersOf(config).length > 0) await warnOfHostFolders(context, service);
  const data = dataSettings(config);
  if (data === undefined) return;
  if (data.backup === undefined) {
    const isFirst = preview.isNew || preview.changes.some(({ key, before }) => key === "data" && before === null);
    if (isFirst) await noteMissingBackup(context, service);
  } else if (detach) {
    // The owner learns the place and the credentials only with the release, for which `--detach` does not wait.
    report(context, "detached", service, `${service}: its backup was not tried; see cell data ${service}`);
  } else await warnOfBackup(context, service, data.backup);
}
