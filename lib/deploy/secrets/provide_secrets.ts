import type { Context, Step } from "../model/mod.ts";
import { attribute, settleSideRelease } from "../rollout/mod.ts";

/**
 * Gives services their generated secrets. A running service gets a release with them first, as from `cell secret set`.
 * A failed deploy leaves them set, because data may depend on them by then.
 */
export async function provideSecrets(
  context: Context,
  { app, scopedApp, made, receivers }: Extract<Step, { kind: "provide-secrets" }>,
): Promise<void> {
  const { agent } = context;
  const answers = await agent.provideSecrets(scopedApp, made, receivers);
  for (const { service } of receivers.filter(({ lacks }) => lacks.length > 0)) {
    await agent.setWaitingApp(service, app);
    await attribute(context, answers.find((answer) => answer.service === service) ?? { service });
  }
  for (const answer of answers) await settleSideRelease(context, answer);
}
