import { orElse } from "../../base/mod.ts";
import { formatInstanceId, socketFile } from "../../host/home/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import { WorkerRuns } from "../../service/agent_client/mod.ts";
import type { StoredService } from "../../state/mod.ts";
import type { Supervisor } from "../supervisor/mod.ts";

/** Every check of the node's health asks about all services, and must not read their manifests again. */
const answers = new WeakMap<StoredService, boolean>();

/** Whether a release of the service has workflows. False while a package is unreadable. */
export function hasWorkflows(service: StoredService): boolean {
  const read = (): boolean => service.releases.some((one) => packageManifest(one.package).keyed?.workflows);
  return orElse(() => answers.getOrInsertComputed(service, read), false);
}

/** The runs of the service's worker on this node; undefined unless one answers calls. */
export function workerRunsOf({ core }: Supervisor, service: string): WorkerRuns | undefined {
  const worker = core.instancesOf(service).find(({ state }) => state === "up" || state === "degraded");
  return worker && new WorkerRuns(service, socketFile(formatInstanceId(worker.id)));
}
