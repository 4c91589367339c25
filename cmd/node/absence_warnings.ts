/** Warnings about data and keys that exist on one node only, for commands that take that node out of service. */
import { answerWithin, SECOND } from "../../lib/base/mod.ts";
import type { KeptService } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { neededCopyWarnings } from "../../lib/deploy/consequences/mod.ts";

/** The timeout for asking the agent, after which the command continues without the warning. */
const ASK_MS_MAX = 5 * SECOND;

/**
 * Returns a warning for each service whose only data files, or a needed copy of them, are on the
 * node `nodeId`.
 */
export function onlyDataWarnings(kept: readonly KeptService[], nodeId: string): string[] {
  return kept.filter(({ waitsFor, holders }) => holders.some((one) => one.nodeId === nodeId && one.node === waitsFor))
    .map(({ name, waitsFor }) => `${name} has its only files on ${waitsFor}, and waits for that node`)
    .concat(neededCopyWarnings(kept, nodeId));
}

/**
 * Returns a warning if the node is the cluster's only authority, that is, the only node that can admit, remove and
 * renew members. Returns none for a cluster of one node, or if the agent does not report the authorities.
 */
export async function onlyAuthorityWarnings(agent: AgentClient, nodeId: string): Promise<string[]> {
  const asking = Promise.all([agent.holders(), agent.members()]).catch(() => undefined);
  const [[first, ...others], members] = await answerWithin(asking, ASK_MS_MAX) ?? [[], []];
  if (first?.nodeId !== nodeId || others.length > 0 || members.length < 2) return [];
  return [
    `${first.name} is the only authority: without it no node joins, is removed or is renewed. See cell members promote`,
  ];
}
