import { answerWithin, SECOND, toCellError } from "../../base/mod.ts";
import type { KeptService } from "../../service/agent_api/mod.ts";
import { answerMsOf, connectToAgent } from "../../service/agent_client/mod.ts";

/** The maximum number of nodes to ask for log lines, and the timeout for each. */
const ASKED_MAX = 5;
const ANSWER_MS_MAX = 10 * SECOND;

/**
 * Adds the last log lines of failed instances to a service's failure reasons. The replicated status has only the first
 * line of each reason, so this fetches the rest from the failed instance's node. That node answers only the nodes in
 * its `managers` setting.
 */
export async function withFailureLogs(kept: KeptService, release?: number): Promise<KeptService> {
  const { name, undone } = kept;
  const asked = kept.holders.filter(({ state, reason }) => state === "failed" && reason !== null).slice(0, ASKED_MAX);
  const nodeStatuses = Promise.all(kept.holders.map(async (one) => {
    return asked.includes(one) ? { ...one, reason: await wholeReason(name, one.node, one.reason!) } : one;
  }));
  const isOwn = undone !== null && undone.release === release;
  return {
    ...kept,
    undone: isOwn ? { ...undone, reason: await wholeReason(name, undone.node, undone.reason) } : undone,
    holders: await nodeStatuses,
  };
}

async function wholeReason(service: string, node: string, reason: string): Promise<string> {
  const ask = async (): Promise<string> => {
    await using agent = await connectToAgent({ node, timeoutMs: ANSWER_MS_MAX });
    return await agent.keptFailure(service, reason) ?? reason;
  };
  const silent = `${reason}\nIts last lines are on ${node}, which does not answer`;
  try {
    return await answerWithin(ask(), await answerMsOf(node, ANSWER_MS_MAX)) ?? silent;
  } catch (error) {
    if (toCellError(error).code !== "PERMISSION_DENIED") return silent;
    return `${reason}\nIts last lines are shown only on ${node} and on the managers of ${node}`;
  }
}
