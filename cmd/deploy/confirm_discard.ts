import { nameList } from "../../lib/base/mod.ts";
import { discardedFiles, replacesContainer } from "../../lib/deploy/verification/mod.ts";
import { type Context, report } from "../../lib/deploy/model/mod.ts";
import { confirm } from "../terminal/confirm.ts";

/** A service that goes back to the release `to`, or else to the one before the current release. */
export interface RolledBack {
  readonly service: string;
  readonly to: number | undefined;
}

/**
 * Asks before a rollback discards data that images have outside of their volumes. Throws unless the answer is yes. With
 * `isConfirmed` it only warns.
 */
export async function confirmDiscard(
  context: Context,
  services: readonly RolledBack[],
  isConfirmed: boolean,
): Promise<void> {
  const asked: string[] = [];
  // A rollback is an emergency, so a node that does not answer is no reason to ask.
  const { findings } = await discardedFiles(context.agent, services.map(({ service }) => service));
  for (const { service, to } of services) {
    const texts = findings.filter((one) => one.service === service).map(({ text }) => text);
    if (texts.length === 0 || !replacesContainer(await context.agent.previewRollback(service, to))) continue;
    report(context, "files-discarded", service, texts);
    asked.push(service);
  }
  if (asked.length === 0 || isConfirmed) return;
  await confirm(`This rollback discards files of ${nameList(asked)}, as the warnings above say.`, false);
}
