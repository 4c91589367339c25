import { existsSync } from "node:fs";
import { CellError } from "../../base/mod.ts";
import { eventsFolder } from "../../host/home/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import { keyRuleOf, NO_EVENTS } from "../../schema/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { incompatibilitiesOfReleases, type Party, readParties } from "../../service/mod.ts";
import type { Context } from "../model/mod.ts";

/** Returns the event declarations of the cluster's releases, or none if the agent has never seen an event. */
export async function knownParties(context: Context): Promise<Party[]> {
  // Skip the query if the node has no events, since it would make the agent load its event code.
  if (!(await context.remote?.client.call("hasEvents", []) ?? existsSync(eventsFolder()))) return [];
  return readParties(await context.agent.eventParties());
}

/**
 * Returns a warning for each handler with waiting events that the release `next` removes, renames or shards
 * differently.
 */
export async function backlogWarnings(agent: AgentClient, next: Party, parties: Party[]): Promise<string[]> {
  const changed = parties.filter(({ service }) => service === next.service)
    .flatMap(({ handles }) => Object.entries(handles))
    .map(([method, before]) => ({ name: `${next.service}.${method}`, before, after: next.handles[method] }))
    .filter(({ before, after }) => after?.on !== before.on || keyRuleOf(before) !== keyRuleOf(after));
  if (changed.length === 0) return [];
  return await orReason(async () =>
    (await agent.eventsStatus()).handlers.flatMap(({ event, handler, waiting }) => {
      const change = changed.find(({ name, before }) => name === handler && before.on === event);
      if (change === undefined || waiting === 0) return [];
      const subject = `${handler} of ${event}, which has ${waiting} waiting`;
      return change.after?.on === event
        ? `this release changes the keys of ${subject}. New events of all keys wait until these are done or dead`
        : `this release has no handler ${subject}. Its events become dead letters a minute after it is gone: ` +
          "keep the method's name until cell events shows none";
    })
  );
}

/**
 * Like `backlogWarnings`, for a rollback to a package on this node. Also warns of the event types that the rollback
 * breaks. `parties` are the declarations before the rollback.
 */
export function rollbackWarnings(
  agent: AgentClient,
  service: string,
  sha256: string,
  parties: Party[],
): Promise<string[]> {
  return orReason(async () => {
    if (parties.length === 0) return [];
    const next = { service, ...packageManifest(sha256).events ?? NO_EVENTS };
    const breaks = incompatibilitiesOfReleases([next], parties)
      .map((line) => `${line}. Such events become dead letters: see cell events dead`);
    return [...breaks, ...await backlogWarnings(agent, next, parties)];
  });
}

/** Before a service is removed, returns a warning for each of its handlers that has waiting events. */
export function removalWarnings(context: Context, service: string): Promise<string[]> {
  return orReason(async () => {
    const parties = await knownParties(context);
    if (!parties.some((party) => party.service === service && Object.keys(party.handles).length > 0)) return [];
    return (await context.agent.eventsStatus()).handlers
      .filter(({ handler, waiting }) => waiting > 0 && handler.startsWith(`${service}.`))
      .map(({ handler, event, waiting }) =>
        `${handler} of ${event} has ${waiting} waiting. Its events become dead letters once no node has had it for a minute`
      );
  });
}

/** Returns the warnings, or the reason why the check failed. Unreadable events must not block a release. */
async function orReason(warnings: () => Promise<string[]>): Promise<string[]> {
  try {
    return await warnings();
  } catch (error) {
    if (!(error instanceof CellError)) throw error;
    return [`the events of this release were not checked: ${error.message}`];
  }
}
