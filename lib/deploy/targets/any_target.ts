import { dataSettings } from "../../package/mod.ts";
import { noteMissingBackup, warnOfBackup } from "../consequences/mod.ts";
import {
  type DeployContext,
  type DeployOptions,
  type Prepared,
  type PreviewedRelease,
  report,
  type Target,
} from "../model/mod.ts";
import { withBackupKey } from "./backup_key.ts";
import { previewInCluster, releaseInCluster } from "./cluster_target.ts";
import { previewOnNode, releaseOnNode } from "./node_target.ts";
import { keepingGuards } from "./role_guards.ts";
import { settleRole } from "./role_target.ts";
import { previewSpread, releaseSpread } from "./spread_target.ts";

/** Uploads a package to the agents of the target, and asks them what would change. Throws if they would refuse it. */
export async function previewRelease(
  context: DeployContext,
  target: Target,
  prepared: Prepared,
  options: DeployOptions,
): Promise<PreviewedRelease> {
  const previewed = await previewOn(context, target, prepared, options);
  return typeof prepared.source === "string" ? previewed : keepingGuards(context, previewed, prepared.source);
}

function previewOn(
  context: DeployContext,
  target: Target,
  prepared: Prepared,
  options: DeployOptions,
): Promise<PreviewedRelease> {
  if (target.kind === "cluster") return previewInCluster(context, target.pinned, prepared, options);
  const { spread } = target;
  return spread ? previewSpread(context, spread, prepared, options) : previewOnNode(context, prepared, options);
}

/** Rolls a release out, and follows it unless it is detached. Throws if it fails. */
export async function applyRelease(
  context: DeployContext,
  release: PreviewedRelease,
  options: DeployOptions,
): Promise<void> {
  const { source, built, placement } = release;
  if (placement.kind === "cluster") return await releaseWithBackup(context, release, options);
  const { spread } = placement;
  const up =
    await (spread ? releaseSpread(context, spread, release, options) : releaseOnNode(context, release, options));
  await settleRole(context, source, built.service, up);
}

async function releaseWithBackup(
  context: DeployContext,
  release: PreviewedRelease,
  options: DeployOptions,
): Promise<void> {
  const { built } = release;
  await withBackupKey(context, built, options, () => releaseInCluster(context, release, options));
  const { service } = built;
  const data = dataSettings(built.config);
  const place = data?.backup;
  if (data === undefined) return;
  if (place === undefined) return isFirstWithData(release) ? await noteMissingBackup(context, service) : undefined;
  // The owner learns the place and the credentials only with the release, for which `--detach` does not wait.
  if (options.detach) {
    report(context, "detached", service, `${service}: its backup was not tried; see cell data ${service}`);
  } else await warnOfBackup(context, service, place);
}

function isFirstWithData({ previews }: PreviewedRelease): boolean {
  return previews.some(({ preview }) =>
    preview.isNew || preview.changes.some(({ key, before }) => key === "data" && before === null)
  );
}
