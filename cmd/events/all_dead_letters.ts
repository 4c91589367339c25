import { CellError, counted, didYouMean } from "../../lib/base/mod.ts";
import type { DeadLetter } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { say } from "../terminal/stderr.ts";
import { printJson } from "../terminal/stdout.ts";
import { waitReason } from "./backlog_reasons.ts";
import { isHandlerListed } from "../options/service_name.ts";
import { reportGaps, shutDownNodes } from "../command/incomplete_answer.ts";

/** Returns the dead letters of all nodes, oldest first. Reports the nodes whose letters may be missing. */
export async function listDeadLetters(agent: AgentClient): Promise<DeadLetter[]> {
  const all: DeadLetter[] = [];
  const shutDown = shutDownNodes(await agent.members());
  reportGaps(shutDown.map((node) => `the list may lack dead letters of ${node}: it was shut down, or has left`));
  for await (const { letters, problem } of agent.allDeadLetters()) {
    all.push(...letters);
    if (problem !== null) reportGaps([`the list may lack dead letters of ${problem}`]);
  }
  return all.sort((a, b) => a.diedAt.getTime() - b.diedAt.getTime());
}

/**
 * Implements `cell events retry --all`, for the `named` handlers or else for all. If some dead letters cannot be
 * retried, it retries the rest and then throws.
 */
export async function retryAll(agent: AgentClient, named: readonly string[], json: boolean): Promise<void> {
  const [{ handlers: rows }, parties] = await Promise.all([agent.eventsStatus(), agent.eventParties()]);
  const known = rows.filter(isHandlerListed).map(({ handler }) => handler);
  const unknown = named.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const advice = didYouMean(unknown, known) || " cell events lists them, as SERVICE.METHOD.";
    throw new CellError("NOT_FOUND", `there is no handler ${unknown}.${advice}`);
  }
  const handlers = named.length === 0 ? known : [...named];
  const problems = rows.filter((row) =>
    row.dead > 0 && handlers.includes(row.handler) && waitReason(row, parties, new Map()) === "removed"
  )
    .map(({ handler, event }) => `${handler}: it was removed, or no longer handles ${event}`);
  const counts = new Map<string, number>();
  try {
    for await (const { retried, problem } of agent.retryDeadLetters(handlers)) {
      for (const handler of retried) counts.set(handler, (counts.get(handler) ?? 0) + 1);
      if (problem !== null) problems.push(problem);
    }
  } finally {
    if (json) await printJson([...counts].map(([handler, retried]) => ({ handler, retried })));
    else for (const [handler, count] of counts) say(`${counted(count, "event goes", "events go")} again to ${handler}`);
  }
  if (problems.length > 0) {
    throw new CellError(
      "FAILED_PRECONDITION",
      ["the dead letters of these were not retried:", ...problems].join("\n  "),
    );
  }
  if (counts.size === 0 && !json) say("there are no dead letters");
}
