/** Lists and deletes the data folders that the services of a deployment stage, such as staging, leave on this node. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { CellError, holdsWithin, MINUTE, MS, stageSuffix } from "../../../base/mod.ts";
import type { Fleet } from "../../../fleet/mod.ts";
import {
  assertUserServiceName,
  copiesFolder,
  dataDirectory,
  home,
  isServiceName,
  uncopiedFolder,
} from "../../../host/home/mod.ts";
import { removeView } from "../../../package/mod.ts";
import { namesIfReadable } from "../../../host/sys/mod.ts";
import { packageManifest } from "../../../package/mod.ts";
import type { DataLeases } from "../../copies/mod.ts";
import type { LocalServices } from "../../services/mod.ts";

/** The longest wait for the processes of a removed service. */
const END_MS_MAX = 1 * MINUTE;
const POLL_MS = 50 * MS;

/**
 * Lists the services of a stage that have data on this node (`AppsApi.stageData`). It checks each service's release or
 * records as well as its name, because a production service's name may also end in "--STAGE".
 */
export async function stageData(local: LocalServices, fleet: Fleet, stage: string): Promise<string[]> {
  const names = new Set([dataDirectory(), copiesFolder()].flatMap((folder) => namesIfReadable(folder)));
  const view = (await fleet.informed())?.view;
  if (view === undefined) return [];
  const members = view.apps().members();
  return [...names].filter((name) => isServiceName(name) && stageSuffix(name) === stage).filter((name) => {
    const release = local.store.service(name)?.releases.at(-1);
    if (release !== undefined) return packageManifest(release.package).stage !== undefined;
    return view.plan(name)?.size.isStaged ??
      members.some(({ service, app }) => service === name && app.endsWith(`/${stage}`));
  }).sort();
}

/** See `AppsApi.deleteStageData`. Of a folder that is a link, only the link is deleted. */
export async function deleteStageData(
  local: LocalServices,
  { fleet, leases }: { readonly fleet: Fleet; readonly leases: DataLeases },
  service: string,
): Promise<void> {
  assertUserServiceName(service);
  if (!(await stageData(local, fleet, stageSuffix(service) ?? "")).includes(service)) {
    if (existsSync(join(dataDirectory(), service))) throw refusal(service, "it belongs to no stage");
    return;
  }
  await deleteUnusedData(local, { fleet, leases }, service);
}

/** Deletes a service's data on this node once its processes have ended. Throws FAILED_PRECONDITION if it is in use. */
export async function deleteUnusedData(
  local: LocalServices,
  { fleet, leases }: { readonly fleet: Fleet; readonly leases: DataLeases },
  service: string,
): Promise<void> {
  const { deployed, core, tasks } = local.supervisor;
  const isInUse = (): boolean =>
    fleet.current(service) !== undefined || deployed.get(service) !== undefined ||
    core.service(service) !== undefined || tasks.has(service);
  if (!await holdsWithin(END_MS_MAX, () => !isInUse(), { intervalMs: POLL_MS })) {
    throw refusal(service, "its service is still deployed or running");
  }
  await local.withLock(service, async () => {
    if (isInUse()) throw refusal(service, "its service was deployed again");
    if (existsSync(join(copiesFolder(), service))) await (await leases.load()).drop(service, END_MS_MAX);
    const { removeTree } = await import("../../../data/changes/mod.ts");
    const records = [join(home(), "mounts"), join(home(), "disposable")];
    for (const folder of [dataDirectory(), copiesFolder(), uncopiedFolder(), ...records]) {
      await removeTree(join(folder, service));
    }
    removeView(service);
  });
}

function refusal(service: string, why: string): CellError {
  return new CellError("FAILED_PRECONDITION", `deleting data/${service}: ${why}`);
}
