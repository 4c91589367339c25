import { toCellError } from "../../lib/base/mod.ts";
import { unlessTooOld } from "../../lib/service/agent_client/mod.ts";
import { warn } from "../terminal/warn.ts";

/**
 * The answer to a query that only advice depends on, so a failure is a warning and gives null. An agent that is too old, or does not
 * have the service, gives null without a warning. `question` continues "could not find out".
 */
export async function askForAdvice<Answer>(question: string, query: Promise<Answer>): Promise<Answer | null> {
  try {
    return await unlessTooOld(query) ?? null;
  } catch (error) {
    const { code, message } = toCellError(error);
    if (code !== "NOT_FOUND") warn([`could not find out ${question}: ${message}`]);
    return null;
  }
}
