import { answerWithin, MS } from "../../base/mod.ts";
import { parseInstanceId } from "../../host/home/mod.ts";
import { storedSandboxes } from "../../host/sandbox/mod.ts";
import { changedHostPaths, pendingHostPaths } from "../../image/container/mod.ts";
import type { InstanceStatus } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";

/** After this time, the last answer of a NAS counts. */
const ANSWER_MS_MAX = 500 * MS;

/** Finds the instances that still have a disk, a share or a device which the machine has dropped or replaced. */
export async function hostPathFindings(instances: readonly InstanceStatus[]): Promise<KnownFinding[]> {
  const findings = storedSandboxes().map(async ({ plan: { instance, container }, worker }): Promise<KnownFinding[]> => {
    const paths = container?.hostPaths;
    if (paths === undefined || worker === undefined || !instances.some((one) => one.instance === instance)) return [];
    await answerWithin(Promise.resolve(pendingHostPaths(paths.folders.map(({ path }) => path))), ANSWER_MS_MAX);
    const [change] = changedHostPaths(paths);
    const { service } = parseInstanceId(instance)!;
    const text = `${instance} may have lost a path of the machine: ${change}. Once it is back: cell restart ${service}`;
    return change === undefined ? [] : [{ code: "host-path-changed", service, subject: instance, text }];
  });
  return (await Promise.all(findings)).flat();
}
