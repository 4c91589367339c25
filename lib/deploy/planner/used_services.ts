import { answerWithin, CellError, didYouMean, fullName, SECOND } from "../../base/mod.ts";
import { programSettings } from "../../project/package/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { openService } from "../../service/mod.ts";
import { assertSpeaksTcp } from "../../service/tcp/mod.ts";
import type { AppScope } from "../app/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

const ANSWER_MS_MAX = 3 * SECOND;

/**
 * Warns of each service in `uses` that does not answer or has no `[cell.tcp]`. Throws INVALID_ARGUMENT if a service of
 * the same application has none.
 */
export async function checkUses(context: Context, { scope, packages }: Draft): Promise<void> {
  const uses = scope === undefined
    ? packages.flatMap(({ service, config }) => programSettings(config).uses.filter((used) => used !== service))
    : outsideUses(scope);
  for (const problem of await Promise.all(uses.map((used) => problemOf(context.agent, used)))) {
    if (problem !== undefined) report(context, "used-service-unfit", undefined, `[cell] uses: ${problem}`);
  }
}

/** Returns the used services that the application's deploy neither contains nor installs. */
function outsideUses({ app, names, services, stage }: AppScope): string[] {
  const outside = new Set<string>();
  for (const { name, config } of services) {
    for (const used of programSettings(config).uses) {
      const sibling = services.find(({ service }) => service === fullName(used, { app: names, stage }));
      if (sibling === undefined) outside.add(used);
      else if (!programSettings(sibling.config).isTcp) {
        throw new CellError("INVALID_ARGUMENT", `deploying ${app}: ${name} uses ${used}, which has no [cell.tcp]`);
      }
    }
  }
  const dependencies = services.flatMap(({ config }) => Object.keys(config.dependencies ?? {}));
  return [...outside.difference(new Set(dependencies))];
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
