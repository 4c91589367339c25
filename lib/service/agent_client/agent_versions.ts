/** Names an agent whose version cannot do what a command asks of it. */
import { CellError, notStartedError, withReason } from "../../base/mod.ts";
import { NUCLEUS } from "../../host/home/mod.ts";
import { isOlderNode, type NodeStatus } from "../agent_api/mod.ts";

/** The way on for a machine whose Cell is too old for this version. */
export const REPLACE_ADVICE =
  "On that machine, run cell down, replace the binary, and start the agent again: see cell help guide upgrading";

/** A node's name, and its agent's version of Cell. */
export type AgentVersion = Pick<NodeStatus, "node" | "version">;

/** Throws FAILED_PRECONDITION, with the way on, for an agent that this version of Cell does not work with. */
export function assertSupported({ node, version }: AgentVersion): void {
  if (!isOlderNode({ version })) return;
  throw notStartedError(
    "FAILED_PRECONDITION",
    `the agent of ${node} runs Cell ${version}, which is too old for this version. ${REPLACE_ADVICE}`,
  );
}

/** The error for a method that was added after the agent's version. It has the reason "no-method". */
export function lacksMethodError({ node, version }: AgentVersion, method: string): CellError {
  const message = `the agent of ${node} runs Cell ${version}, which lacks ${method}. Upgrade it first: cell upgrade`;
  return withReason(notStartedError("FAILED_PRECONDITION", message), { kind: "no-method", service: NUCLEUS });
}
