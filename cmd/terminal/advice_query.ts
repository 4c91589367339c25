import { toCellError } from "../../lib/base/mod.ts";
import { warn } from "./warn.ts";
import { unlessTooOld } from "../../lib/service/agent_client/mod.ts";

/**
 * Awaits a query that is needed only for advice. On failure it prints the warning "could not find out `question`" and
 * returns null. There is no warning if the agent is too old or does not have the service.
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
