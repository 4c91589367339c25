/** `cell scale`, `stop`, `restart` and `rm` of a kept service: each records its change, and follows it on all nodes. */
import { HOUR, nameList, OutcomeError } from "../../../lib/base/mod.ts";
import { type AgentClient, unlessTooOld } from "../../../lib/service/agent_client/mod.ts";
import { EXIT } from "../../command/exit_code.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import { warnOfFiles } from "./file_warnings.ts";
import { followRollout, settleKept } from "./follow_rollout.ts";
import { answeringNodes, nodeReasonText, upText } from "./status_text.ts";

const RECENT_CALL_MS = 1 * HOUR;

/** Sets the number of replicas in the whole cluster. */
export async function scaleKept(agent: AgentClient, service: string, count: number, detach?: true): Promise<void> {
  const before = await agent.kept(service);
  await agent.scale(service, count);
  if (before?.keep === "every-node") {
    warn([`${service} is no longer kept on every node; cell deploy FILE --keep every-node brings that back`]);
  }
  await warnOfFiles(agent, service, before);
  if (detach) return say(`${service}: ${count} wanted in the cluster`);
  const kept = await settleKept(agent, service);
  if (kept.wanted === 0) return say(`${service} is kept without replicas; the next call starts one`);
  const nodes = answeringNodes(kept);
  say(`${service} is kept: ${upText(kept)}${nodes.length === 0 ? "" : `, on ${nameList(nodes)}`}`);
}

/** Stops a cluster-managed service's replicas on all nodes. The service stays deployed. */
export async function stopKept(agent: AgentClient, service: string, detach?: true): Promise<void> {
  await agent.stop(service);
  if (detach) return say(`${service}: stopping on all nodes`);
  const kept = await followRollout(agent, service);
  const running = kept?.holders.filter(({ up }) => up > 0) ?? [];
  if (running.length > 0) {
    const lines = running.map((nodeStatus) => `\n  ${nodeReasonText(nodeStatus)}`).join("");
    throw new OutcomeError(`${service} is recorded as stopped, but still runs on:${lines}`, EXIT.failed);
  }
  say(`${service}: stopped on all nodes${await lateNote(agent)}`);
}

/** Replaces all replicas by fresh ones, and starts a service that was stopped. */
export async function restartKept(agent: AgentClient, service: string, detach?: true): Promise<void> {
  await agent.restart(service);
  if (detach) return say(`${service}: restarting on all nodes`);
  say(`${service}: restarted, ${upText(await settleKept(agent, service))}`);
}

/** Removes a cluster-managed service from all nodes. With `species`, removes only that version of the service's API. */
export async function removeKept(agent: AgentClient, service: string, species?: string): Promise<void> {
  const before = await agent.kept(service);
  if (species !== undefined) await warnOfCallers(agent, service, species);
  await agent.remove(service, species);
  if (species !== undefined) {
    await settleKept(agent, service);
    return say(`${service}: species ${species} removed from all nodes${await lateNote(agent)}`);
  }
  await followRollout(agent, service);
  say(`${service}: removed from all nodes${await lateNote(agent)}`);
  const withFiles = [...before?.holders.filter(({ hasData }) => hasData) ?? [], ...before?.copies ?? []];
  const nodes = [...new Set(withFiles.map(({ node }) => node))].sort();
  if (nodes.length > 0) say(`its files stay on ${nameList(nodes)}, in data/${service}`);
}

/**
 * Warns if a species (one version of the service's API) that is about to be removed was called within the last hour.
 */
async function warnOfCallers(agent: AgentClient, service: string, species: string): Promise<void> {
  const uses = await unlessTooOld(agent.speciesUse(service));
  const callers = uses?.find((use) => use.species === species)?.callers
    .filter(({ lastCallAt }) => Date.now() - lastCallAt.getTime() < RECENT_CALL_MS).map((caller) => caller.service);
  if (!callers?.length) return;
  warn([
    `${nameList(callers)} called this species within the last hour, and such calls fail from now on. ` +
    `To bring it back: cell rollback ${service}`,
  ]);
}

/** Returns a note that lists the nodes that are off, which will apply the change when they return. */
async function lateNote(agent: AgentClient): Promise<string> {
  const off = (await agent.fleet()).nodes.filter(({ isLive }) => !isLive).map(({ name }) => name);
  if (off.length === 0) return "";
  return `; ${nameList(off)} ${off.length === 1 ? "is off, and follows" : "are off, and follow"} when back`;
}
