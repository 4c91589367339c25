import type { ServiceGuards } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, unlessTooOld } from "../../lib/service/agent_client/mod.ts";
import { orElse } from "../../lib/base/mod.ts";
import { packageManifest } from "../../lib/project/package/mod.ts";
import { say } from "../terminal/stderr.ts";
import { warn } from "../terminal/warn.ts";
import { unknownGuardsWarning } from "./change_summary.ts";
import { findKept, whereaboutsOf } from "./kept/fleet_queries.ts";

/**
 * The access list and the sandbox that a source without a cell.toml takes over from the release before. With `asksOthers`, a
 * name that this node does not have is looked for on the other nodes.
 */
export async function inheritedGuards(
  agent: AgentClient,
  service: string,
  asksOthers: boolean,
): Promise<ServiceGuards> {
  const known = await unlessTooOld(agent.guards(service));
  const here = known === undefined ? await guardsOfOldAgent(agent, service) : known;
  const guards = here ?? (asksOthers ? await guardsElsewhere(agent, service) : {});
  const tables = [...guards.allow ? ["[cell.access]"] : [], ...guards.capsid ? ["[cell.capsid]"] : []];
  if (tables.length > 0) say(`${service} has no cell.toml, and keeps ${tables.join(" and ")} of the release before`);
  return guards;
}

/** An older agent has no `guards`, so they are read from the release's package. Empty if this machine lacks the package. */
async function guardsOfOldAgent(agent: AgentClient, service: string): Promise<ServiceGuards | undefined> {
  const release = (await findKept(agent, service))?.releases[0] ??
    (await agent.status()).services.find(({ name }) => name === service)?.releases.at(-1);
  const origins = await unlessTooOld(agent.origins()) ?? [];
  if (release === undefined || origins.some(({ name, origin }) => name === service && origin !== null)) {
    return undefined;
  }
  const manifest = orElse(() => packageManifest(release.package), undefined);
  if (manifest === undefined) warn([unknownGuardsWarning(service)]);
  const { allow, capsid } = manifest ?? {};
  return { ...allow && { allow }, ...capsid && { capsid } };
}

async function guardsElsewhere(agent: AgentClient, service: string): Promise<ServiceGuards> {
  for (const node of (await whereaboutsOf(agent, service)).deployedOn) {
    // A node that cannot be asked does not take the deploy either.
    await using other = await connectToAgent({ node }).catch(() => undefined);
    const guards = await other?.guards(service).catch(() => null);
    if (guards) return guards;
  }
  return {};
}
