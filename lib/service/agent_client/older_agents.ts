import { CellError } from "../../base/mod.ts";

/** Whether an error says that the agent is of an earlier version, which lacks the method that was called. */
export function isTooOld(error: unknown): boolean {
  if (!(error instanceof CellError)) return false;
  return error.code === "UNIMPLEMENTED" || (error.code === "NOT_FOUND" && error.message.includes("has no method"));
}

/** The answer of an agent; undefined if it is too old to have the method. */
export async function unlessTooOld<Answer>(call: Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await call;
  } catch (error) {
    if (isTooOld(error)) return undefined;
    throw error;
  }
}
