/** Moves, or warns of, the stored events of a node that is drained, leaves, is removed or shuts down. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { answerWithin, counted, nameList, SECOND, toCellError } from "../../lib/base/mod.ts";
import { eventsFolder, restoredEventsFolder } from "../../lib/host/home/mod.ts";
import type { EventTotals } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";

/** The timeout for counting events, after which the command continues without the counts. */
const COUNT_MS_MAX = 5 * SECOND;

/**
 * Moves the events on `agent`'s node to another node, and prints the result. Returns the problem if some events could
 * not be moved.
 */
export async function handOverEvents(agent: AgentClient, name: string): Promise<string | undefined> {
  try {
    const { to, moved, left, problem } = (await Array.fromAsync(agent.handOverEvents()))[0]!;
    if (totalsText(moved) !== "") say(`${name} has handed ${totalsText(moved)} to ${to}`);
    if (totalsText(left) === "") return undefined;
    if (problem !== null) return `${onlyCopyText(name, left)}: ${problem}`;
    warn([`${onlyCopyText(name, left)}: their handlers run only there`]);
    return undefined;
  } catch (error) {
    return `the events of ${name} were not handed over: ${toCellError(error).message}`;
  }
}

/**
 * Returns a warning if events are, or may be, stored on this node or on the member `nodeId`. `agent` is the local
 * agent.
 */
export async function stayingEvents(agent: AgentClient, name: string, nodeId?: string): Promise<string[]> {
  const hasEvents = existsSync(eventsFolder());
  if (nodeId === undefined && !hasEvents) return [];
  if (nodeId !== undefined && existsSync(join(restoredEventsFolder(), nodeId))) {
    return [`this node takes the events of ${name} over, as the restored backup has them`];
  }
  const totals = await answerWithin(agent.eventTotals(nodeId).catch(() => null), COUNT_MS_MAX) ?? null;
  if (totals === null) return hasEvents ? [`the events on ${name} could not be counted, and stay there`] : [];
  return totalsText(totals) === "" ? [] : [onlyCopyText(name, totals)];
}

function onlyCopyText(name: string, totals: EventTotals): string {
  return `${name} keeps the only copy of ${totalsText(totals)}`;
}

function totalsText({ waiting, delayed, dead }: EventTotals): string {
  const counts = Object.entries({ "waiting event": waiting, "delayed event": delayed, "dead letter": dead });
  return nameList(counts.filter(([, count]) => count > 0).map(([noun, count]) => counted(count, noun)));
}
