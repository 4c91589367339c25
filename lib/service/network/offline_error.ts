import { type CellError, notStartedError } from "../../base/mod.ts";
import type { AgentState } from "./local_agent_client.ts";

/** The error for a call that needs the network on a machine that has none. */
export function offlineError(service: string, state: Exclude<AgentState, "online">): CellError {
  if (state === "starting") {
    return notStartedError("UNAVAILABLE", `connecting to ${service} over the network: the node agent is starting`);
  }
  const why = state === "absent"
    ? "the node agent does not run here. Start it with cell up"
    : "the network of this node is off. Turn it on with cell token create, or join a cluster with cell join TOKEN";
  return notStartedError("FAILED_PRECONDITION", `connecting to ${service} over the network: ${why}.`);
}
