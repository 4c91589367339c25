import { matchesStage, stagedName } from "../../base/mod.ts";
import { type AgentClient, unlessOlder } from "../../service/agent_client/mod.ts";
import type { Context, Step } from "../model/mod.ts";
import { attribute, settleSideRelease } from "../rollout/mod.ts";

/** The names of the secrets that each service of a stage gets from patterns. */
export type PatternPlan = ReadonlyMap<string, readonly string[]>;

/** Asks the node for the secrets of the patterns that match an application's stage. */
export async function planPatternSecrets(agent: AgentClient, app: string, stage: string): Promise<PatternPlan> {
  const secrets = (await unlessOlder(agent.patternSecrets()) ?? [])
    .filter((one) => one.app === app && matchesStage(one.pattern, stage));
  const byService = Map.groupBy(secrets, ({ service }) => stagedName(service, stage));
  return new Map(Array.from(byService, ([service, all]) => [service, all.map(({ name }) => name)]));
}

/** Gives services the secrets of patterns. A running service gets a release with them first, as from `cell secret set`. */
export async function providePatternSecrets(
  context: Context,
  { app, services }: Extract<Step, { kind: "provide-pattern-secrets" }>,
): Promise<void> {
  for (const service of services) {
    const answer = await context.agent.providePatternSecrets(service, app);
    if (answer === null) continue;
    await attribute(context, answer);
    await settleSideRelease(context, answer);
  }
}
