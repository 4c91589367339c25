import { pollWithin, SECOND } from "../../lib/base/mod.ts";
import { surveyData } from "../../lib/service/agent_client/mod.ts";

const POLL_MS = 2 * SECOND;
/** The number of polls that must find a new failed attempt. A lost connection causes a few failures, too. */
const FAILED_POLLS_MIN = 4;

/** Resolves with the reason once the owner of a service's data keeps failing to copy it to `node`. Rejects if `signal` aborts. */
export async function untilCopyFails(service: string, node: string, signal: AbortSignal): Promise<string> {
  const failureCounts = new Set<number | undefined>();
  const lastingError = async (): Promise<string | undefined> => {
    // A failed survey says nothing about the copy, and must not end a move that is going well.
    const survey = await surveyData(service).catch(() => undefined);
    const copy = survey?.nodes.find(({ owned }) => owned)?.owned?.copies.find((one) => one.node === node);
    if (copy === undefined) return undefined;
    // The error stays while a long copy makes progress, so only a growing count shows that the copy still fails.
    if (!copy.error) failureCounts.clear();
    else if (failureCounts.add(copy.failures).size >= FAILED_POLLS_MIN) return copy.error;
    return undefined;
  };
  const error = await pollWithin(Infinity, lastingError, (found) => found !== undefined, {
    intervalMs: POLL_MS,
    signal,
  });
  if (error === undefined) throw signal.reason;
  return error;
}
