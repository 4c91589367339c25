import { HOUR, nameList } from "../../base/mod.ts";
import { BACKUP_KEY_SECRET } from "../../package/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { followRollout, settleKept } from "./follow_rollout.ts";
import { nodesIn } from "./status_text.ts";
import type { KeptHolder, KeptService } from "../../service/agent_api/mod.ts";
import { attribute } from "./release_author.ts";

const RECENT_CALL_MS = 1 * HOUR;

/** Removes a service from all nodes. With `species`, removes only that version of the service's API. */
export async function removeKept(context: Context, service: string, species?: string): Promise<void> {
  const { agent } = context;
  const before = await agent.kept(service);
  if (species !== undefined) await warnOfCallers(context, service, species);
  await agent.remove(service, species);
  await attribute(context, { service });
  await (species === undefined ? followRollout(context, service) : settleKept(context, service));
  const withFiles = [...before?.holders.filter(({ hasData }) => hasData) ?? [], ...before?.copies ?? []];
  const filesOn = species === undefined ? [...new Set(withFiles.map(({ node }) => node))].sort() : [];
  context.emit({ kind: "removed", service, species, late: await lateNodes(agent, before), filesOn });
}

/** Takes a pinned service off one of its nodes. It keeps its releases and secrets on the others. */
export async function removeFromNode(context: Context, service: string, holder: KeptHolder): Promise<void> {
  const { node, nodeId, state, hasData } = holder;
  await context.agent.changeOn(service, nodeId, "remove");
  await attribute(context, { service });
  await followRollout(context, service);
  const late = state === "missing" ? [node] : [];
  context.emit({ kind: "removed", service, species: undefined, node, late, filesOn: hasData ? [node] : [] });
}

/** Returns the nodes that will apply a change only when they are back. */
export async function lateNodes(agent: AgentClient, kept: KeptService | null): Promise<string[]> {
  if (kept?.isPinned) return nodesIn(kept, "missing").map(({ node }) => node);
  return (await agent.fleet()).nodes.filter(({ isLive }) => !isLive).map(({ name }) => name);
}

/** Whether the service has the secret that encrypts its backup. */
export async function hasBackupKey(agent: AgentClient, service: string): Promise<boolean> {
  return (await agent.secrets(service)).some(({ name }) => name === BACKUP_KEY_SECRET);
}

/** Whether removing the service would delete the key of a backup. */
export async function losesBackupKey(agent: AgentClient, service: string): Promise<boolean> {
  return (await agent.kept(service))?.copies !== undefined && await hasBackupKey(agent, service);
}

/**
 * Warns if a species (one version of the service's API) that is about to be removed was called within the last hour.
 */
async function warnOfCallers(context: Context, service: string, species: string): Promise<void> {
  const uses = await context.agent.speciesUse(service);
  const callers = uses.find((use) => use.species === species)?.callers
    .filter(({ lastCallAt }) => Date.now() - lastCallAt.getTime() < RECENT_CALL_MS).map((caller) => caller.service);
  if (!callers?.length) return;
  const text = `${nameList(callers)} called this species within the last hour, and such calls fail from now on. ` +
    `To bring it back: cell rollback ${service}`;
  report(context, "species-still-called", service, text);
}
