import { CellError } from "../lib/base/mod.ts";

/** Calls one of the agent's methods about scaling. Throws FAILED_PRECONDITION if the agent is too old to have it. */
export async function scalingCall<T>(attempted: string, call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (error) {
    if (!(error instanceof CellError) || !error.message.includes("nucleus has no method")) throw error;
    const advice = "Install this binary there, then: cell restart nucleus";
    throw new CellError("FAILED_PRECONDITION", `${attempted}: the agent is too old to scale by load. ${advice}`, {
      cause: error,
    });
  }
}
