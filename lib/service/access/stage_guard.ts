/**
 * Clients map names into their stage. These checks refuse a client that does not: an old one, or one that has lost its
 * environment. They run on the caller's node, so the callee's node may have any version.
 */
import { CellError, COMMAND_SERVICE, serviceInStage, type Stage } from "../../base/mod.ts";
import { hasStages, recordedStage } from "../../host/home/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { originOf } from "./local_caller_identity.ts";

const admitted = new WeakSet<Peer>();

/** The stage of a process of this machine. A node without stages does not look at the process. */
export function stageOfPeer(peer: Peer | undefined): Stage | undefined {
  return peer?.kind === "process" && hasStages() ? recordedStage(originOf(peer)?.service()) : undefined;
}

/** The error for a caller of `stage`, if `service` is outside of that stage. */
export function stageRefusal(service: string, stage: Stage | undefined): CellError | undefined {
  const meant = serviceInStage(service, stage);
  if (stage === undefined || meant === service) return undefined;
  return new CellError(
    "PERMISSION_DENIED",
    `calling ${service}: the caller belongs to the stage ${stage.name}, and ${service} does not. ` +
      `Call ${meant} ($CELL_STAGE has the stage), or list ${service} in [app] shared.`,
    { data: { started: false } },
  );
}

/**
 * The same for a worker with a pid namespace of its own, which cannot tell who calls while the agent is down. It then believes
 * a caller that names its service, so production's services and gateways go on. Other callers have to wait for the agent.
 */
export function hiddenCallerRefusal(service: string, peer: Peer, claimed = COMMAND_SERVICE): CellError | undefined {
  if (peer.kind !== "process" || peer.pid !== 0 || admitted.has(peer)) return undefined;
  if (hasStages()) {
    const origin = originOf(peer);
    if (origin === undefined && claimed === COMMAND_SERVICE) {
      const why =
        "in its sandbox only the node agent can tell it whether a stage calls. No agent answers: start it with cell up.";
      return new CellError("UNAVAILABLE", `calling ${service}: ${why}`, { retryable: true, data: { started: false } });
    }
    const refusal = stageRefusal(service, recordedStage(origin?.service() ?? claimed));
    if (refusal !== undefined) return refusal;
  }
  admitted.add(peer);
  return undefined;
}

/** For the agent: throws the `stageRefusal` of the running call, which asks for the way to `service`. */
export function assertStageReaches(service: string): void {
  const refusal = stageRefusal(service, stageOfPeer(currentCall()?.peer));
  if (refusal !== undefined) throw refusal;
}
