import { packageManifest } from "../../package/mod.ts";
import { isAllowed, parseAccessList, stageRefusal } from "../../service/mod.ts";
import type { ClusterView } from "../cluster/mod.ts";
import { refusal } from "../http_mapping/mod.ts";
import { recordedStage } from "../../host/home/mod.ts";

/**
 * Throws PERMISSION_DENIED unless the access list of `service` admits `caller`. The called instance sees only the
 * gateway as its caller, so the gateway must do this check. It can read the lists only of services deployed on this
 * node, and refuses calls to all others.
 */
export async function assertListAdmits(
  caller: string,
  service: string,
  { agent, state }: Pick<ClusterView, "agent" | "state">,
): Promise<void> {
  const outside = stageRefusal(service, recordedStage(caller));
  if (outside !== undefined) throw refusal("PERMISSION_DENIED", outside.message);
  if (agent === undefined) {
    throw refusal("UNAVAILABLE", `the gateway needs the agent to check whether ${caller} may call ${service}`);
  }
  const [status, instances] = await Promise.all([agent.status(), agent.discover(service)]);
  const releases = status.services.find(({ name }) => name === service)?.releases ?? [];
  if (releases.length === 0 || instances.some(({ nodeId, release }) => nodeId !== state.self.id || release === null)) {
    throw refusal(
      "PERMISSION_DENIED",
      `without a token, the gateway lets the service ${caller} call only services that are deployed on this node alone. ` +
        `Import "cell:${service}" instead, or send a token.`,
    );
  }
  const lists = releases.map((release) => packageManifest(release.package).allow);
  if (lists.every((list) => list === undefined || isAllowed(parseAccessList(list), caller))) return;
  throw refusal("PERMISSION_DENIED", `the access list of ${service} lacks ${caller}, which made this request`);
}
