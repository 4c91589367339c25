import { answerWithin, CellError, didYouMean, SECOND } from "../../lib/base/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { openService } from "../../lib/service/mod.ts";
import { assertSpeaksTcp } from "../../lib/service/tcp/mod.ts";
import { warn } from "../terminal/warn.ts";

const ANSWER_MS_MAX = 3 * SECOND;

/** Warns of each service in `uses` that does not answer or has no `[cell.tcp]`. */
export async function warnOfUses(agent: AgentClient, uses: readonly string[]): Promise<void> {
  const problems = await Promise.all(uses.map((used) => problemOf(agent, used)));
  warn(problems.filter((problem) => problem !== undefined).map((problem) => `[cell] uses: ${problem}`));
}

async function problemOf(agent: AgentClient, used: string): Promise<string | undefined> {
  const client = openService(used);
  const schema = await answerWithin(client.schema().catch(() => undefined), ANSWER_MS_MAX);
  await client.close();
  if (schema === undefined) {
    const others = (await agent.services()).filter((name) => name !== used);
    return `${used} does not answer. Connections to it fail until it runs.${didYouMean(used, others)}`;
  }
  try {
    return void assertSpeaksTcp(schema);
  } catch (error) {
    if (error instanceof CellError) return error.message;
    throw error;
  }
}
