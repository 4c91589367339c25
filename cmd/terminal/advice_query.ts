import { answerOrWarning } from "../../lib/service/agent_client/mod.ts";
import { warn } from "./warn.ts";

/** Awaits a query that is needed only for advice. On failure it prints a warning, and returns null. */
export function askForAdvice<Answer>(question: string, query: Promise<Answer>): Promise<Answer | null> {
  return answerOrWarning(question, query, (line) => warn([line]));
}
