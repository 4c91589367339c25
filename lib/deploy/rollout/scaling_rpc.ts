import { CellError } from "../../base/mod.ts";
import { isTooOld } from "../../service/agent_client/mod.ts";

/**
 * Calls one of the agent's scaling methods. If the agent is too old, runs `instead`, or throws FAILED_PRECONDITION
 * without it.
 */
export async function callScalingRpc<T>(
  attempted: string,
  call: () => Promise<T>,
  instead?: () => Promise<T>,
): Promise<T> {
  try {
    return await call();
  } catch (error) {
    if (!isTooOld(error)) throw error;
    if (instead !== undefined) return await instead();
    const advice = "Install this binary there, then: cell restart nucleus";
    throw new CellError("FAILED_PRECONDITION", `${attempted}: the agent is too old to scale by load. ${advice}`, {
      cause: error,
    });
  }
}
