/**
 * Keeps the processes of a stage (a separate deployment of an application) from calling services outside it. Clients
 * normally map service names into their stage; these checks refuse one that is too old or has lost its environment.
 * They run on the caller's node, so the callee's node may have any version.
 */
import { type CellError, COMMAND_SERVICE, notStartedError, serviceInStage, type Stage } from "../../base/mod.ts";
import { hasStages, recordedStage } from "../../host/home/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import { originOf, unidentifiedError } from "./local_caller_identity.ts";
import { prefixRefusal } from "./prefix_guard.ts";

const admitted = new WeakSet<Peer>();

/** Returns the stage of a local process. On a node without stages it skips the lookup. */
export function stageOfPeer(peer: Peer | undefined): Stage | undefined {
  return peer?.kind === "process" && hasStages() ? recordedStage(originOf(peer)?.service()) : undefined;
}

/** The error for a caller of `stage`, if `service` is outside of that stage. */
export function stageRefusal(service: string, stage: Stage | undefined): CellError | undefined {
  const meant = serviceInStage(service, stage);
  if (stage === undefined || meant === service) return undefined;
  return notStartedError(
    "PERMISSION_DENIED",
    `calling ${service}: the caller belongs to the stage ${stage.name}, and ${service} does not. ` +
      `Call ${meant} ($CELL_STAGE has the stage), or list ${service} in [app] shared.`,
  );
}

/**
 * Returns the error for a call from another stage, in a worker with its own pid namespace. Such a worker cannot
 * identify callers while the agent is down. It then trusts a caller that names its service, so that production keeps
 * running. Other callers must wait for the agent.
 */
export function hiddenCallerRefusal(service: string, peer: Peer, claimed = COMMAND_SERVICE): CellError | undefined {
  if (peer.kind !== "process" || peer.pid !== 0 || admitted.has(peer)) return undefined;
  if (hasStages()) {
    const origin = originOf(peer);
    if (origin === undefined && claimed === COMMAND_SERVICE) {
      return unidentifiedError(service, "in its sandbox only the node agent can tell it whether a stage calls");
    }
    const refusal = stageRefusal(service, recordedStage(origin?.service() ?? claimed));
    if (refusal !== undefined) return refusal;
  }
  admitted.add(peer);
  return undefined;
}

/** The error for a local caller whose stage or prefix gives the name `service` another meaning. */
export function peerRefusal(service: string, peer: Peer | undefined): CellError | undefined {
  return prefixRefusal(service, peer) ?? stageRefusal(service, stageOfPeer(peer));
}

/** Throws the `peerRefusal` of the current call to the agent. */
export function assertStageReaches(service: string): void {
  const refusal = peerRefusal(service, currentCall()?.peer);
  if (refusal !== undefined) throw refusal;
}
