/** Measures and deletes the files that a removed service has left on this node. */
import { lstatSync, readlinkSync, realpathSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { CellError, orElse, sum } from "../../../base/mod.ts";
import type { Fleet, FleetView } from "../../../fleet/mod.ts";
import {
  assertDiskAnswers,
  assertUserServiceName,
  copiesFolder,
  dataDirectory,
  dataFolderNames,
  home,
  hungDiskOf,
  isDataDiskMissing,
  uncopiedFolder,
} from "../../../host/home/mod.ts";
import { isWithin } from "../../../host/sandbox/mod.ts";
import type { RemovedData, RemovedDataApi } from "../../../service/agent_api/mod.ts";
import type { DataLeases } from "../../copies/mod.ts";
import { measureFolder } from "../../health/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import { deleteUnusedData } from "./stage_data.ts";

const STORE = "consensus";

/** Answers the agent's methods for the data of removed services. */
export class RemovedDataService implements RemovedDataApi {
  constructor(
    private readonly local: LocalServices,
    private readonly parts: { readonly fleet: Fleet; readonly leases: DataLeases },
  ) {}

  async removedData(service: string): Promise<RemovedData> {
    assertUserServiceName(service);
    const { view } = await this.parts.fleet.opened(`looking for the data of ${service}`);
    // Another node may have deployed the service a moment ago.
    await view.syncService(service);
    const reasonToKeep = reasonToKeepData(this.local, view, service) ?? linkingService(service) ?? null;
    return { reasonToKeep, bytes: reasonToKeep === null ? await bytesOf(service) : null };
  }

  async deleteRemovedData(service: string): Promise<void> {
    const { reasonToKeep } = await this.removedData(service);
    if (reasonToKeep !== null) throw new CellError("FAILED_PRECONDITION", `deleting data/${service}: ${reasonToKeep}`);
    await deleteUnusedData(this.local, this.parts, service);
  }
}

/** Says why the data of a service must not be deleted; undefined if the service is removed on all nodes. */
export function reasonToKeepData(local: LocalServices, view: FleetView, service: string): string | undefined {
  // A member that forgets its votes can make the store lose acknowledged writes.
  if (service === STORE) return `the files of ${STORE} belong to the cluster's store`;
  const remedy = `Remove it first: cell rm ${service}`;
  const phase = view.codeOf(service)?.phase;
  if (phase !== undefined && phase !== "removed") return `${service} is deployed. ${remedy}`;
  const elsewhere = view.deployedElsewhere().find((one) => one.service === service)?.node;
  const node = local.supervisor.deployed.get(service) === undefined ? elsewhere : view.self;
  return node && `${service} is deployed on ${node.name}. ${remedy} --on ${node.name}`;
}

/** A renamed service may have been given its old files through a link. */
function linkingService(service: string): string | undefined {
  const data = realpathSync(dataDirectory());
  const leadsThere = (name: string): boolean =>
    orElse(() => isWithin(realpathSync(resolve(data, readlinkSync(join(data, name)))), join(data, service)), false);
  const other = dataFolderNames().find((name) => name !== service && !hungDiskOf(name) && leadsThere(name));
  return other && `data/${other} is a link into data/${service}`;
}

/** Throws for files on a disk of their own, where Cell cannot know what else they belong to. */
async function bytesOf(service: string): Promise<number | null> {
  assertDiskAnswers(service);
  const refusal = (path: string): CellError =>
    new CellError("FAILED_PRECONDITION", `${path} is a link, or has a disk of its own. Delete its files by hand`);
  if (isDataDiskMissing(service)) throw refusal(join(home(), "data", service));
  const sizes: number[] = [];
  for (const parent of [dataDirectory(), copiesFolder(), uncopiedFolder()]) {
    const path = join(parent, service);
    const entry = lstatSync(path, { throwIfNoEntry: false });
    if (entry === undefined) continue;
    const { bytes, hasOtherDisk } = await measureFolder(path, statSync(parent).dev);
    if (entry.isSymbolicLink() || hasOtherDisk) throw refusal(path);
    sizes.push(bytes);
  }
  return sizes.length === 0 ? null : sum(sizes);
}
