import { toCellError } from "../../base/mod.ts";

/**
 * Awaits a query that is needed only for advice. On failure it passes "could not find out `question`" to `onWarning`
 * and returns null. There is no warning if the agent does not have the service.
 */
export async function answerOrWarning<Answer>(
  question: string,
  query: Promise<Answer>,
  onWarning: (line: string) => void,
): Promise<Answer | null> {
  try {
    return await query;
  } catch (error) {
    const { code, message } = toCellError(error);
    if (code !== "NOT_FOUND") onWarning(`could not find out ${question}: ${message}`);
    return null;
  }
}
