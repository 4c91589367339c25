import { orElse } from "../../base/mod.ts";
import { type ServiceConfig, serviceIdentity } from "../../package/mod.ts";
import { assertNodeAnswers, type KeptHolder, type KeptService } from "../../service/agent_api/mod.ts";
import { type AgentClient, assertMayName, connectToAgent, nodesOf } from "../../service/agent_client/mod.ts";
import {
  type DeployOptions,
  type DeploySource,
  type Release,
  report,
  type Reporter,
  type Target,
} from "../model/mod.ts";
import { hasPlacement } from "./placement_options.ts";
import { roleTarget } from "./role_target.ts";
import { findService } from "../rollout/mod.ts";

/** Where a release goes, and the agent that takes it. The caller closes `agent`. */
export interface Destination {
  readonly agent: AgentClient;
  /** The node of `agent`, if that is not the command's own. */
  readonly on: string | undefined;
  readonly target: Target;
}

type NamedNode = { readonly node: string; readonly nodeId?: string };

/**
 * Connects to the agent that takes a release. Throws UsageError for options that contradict each other, before it
 * reports a missing agent.
 */
export async function connectToDestination(
  context: Reporter,
  release: Release,
  options: DeployOptions,
): Promise<Destination> {
  const { on } = options;
  const { name, config } = identityOf(release);
  const isPlaced = hasPlacement(release, config, options);
  const agent = await connectToAgent({ node: on });
  try {
    const kept = name === undefined ? null : await agent.kept(name);
    assertMayName(kept, on);
    if (kept !== null) assertNodeAnswers(kept);
    const { source } = release;
    if (isPlaced || name === undefined || (kept !== null && !kept.isPinned)) {
      const owner = name === undefined ? undefined : await ownerOfSettings(agent, source, name, kept);
      return await movedTo(owner, { agent, on, target: { kind: "cluster" } });
    }
    if (typeof source !== "string") {
      return { agent, on, target: await roleTarget({ ...context, agent }, source, name, options) };
    }
    if (config.cluster !== undefined) {
      const text = `[cell.cluster] of ${name} is not used, because --on names the node`;
      report(context, "cluster-table-unused", name, text);
    }
    if (kept === null && !(await agent.whereabouts(name)).canPin) return { agent, on, target: { kind: "node" } };
    return await pinnedDestination(agent, kept, on);
  } catch (error) {
    await agent.close();
    throw error;
  }
}

/** Returns the nodes of a service without placement, and the agent of one that has the service already. */
async function pinnedDestination(
  agent: AgentClient,
  kept: KeptService | null,
  on: string | undefined,
): Promise<Destination> {
  const self = (await agent.members()).find(({ isSelf }) => isSelf)!;
  const before = kept === null ? [] : nodesOf(kept);
  const named = on !== undefined || before.length === 0 ? self.id : undefined;
  const nodes = [...new Set([...before.map(({ nodeId }) => nodeId), ...named === undefined ? [] : [named]])];
  const target = { kind: "cluster", pinned: { nodes, named } } as const;
  return await movedTo(readerAmong(before, self.id), { agent, on, target });
}

/** Returns the other node whose variables and secrets a service's first release with placement continues, if any. */
async function ownerOfSettings(
  agent: AgentClient,
  source: DeploySource,
  name: string,
  kept: KeptService | null,
): Promise<NamedNode | undefined> {
  if (kept !== null) return kept.isPinned && readerAmong(nodesOf(kept), (await agent.cluster()).nodeId);
  if (typeof source === "string" || await findService(agent, name) !== null) return undefined;
  // The options of a role may differ between its nodes, so the user has to choose among several.
  const [node, second] = (await agent.whereabouts(name)).deployedOn;
  return node === undefined || second !== undefined ? undefined : { node };
}

/** Only a pinned service's nodes can read its variables. Returns one that answers, unless `selfId` is among them. */
function readerAmong(nodes: readonly KeptHolder[], selfId: string): NamedNode | undefined {
  return nodes.some(({ nodeId }) => nodeId === selfId) ? undefined : nodes.find(({ state }) => state !== "missing");
}

/** Exchanges the agent of a destination for that of `other`, if there is one. */
async function movedTo(other: NamedNode | undefined, destination: Destination): Promise<Destination> {
  if (other === undefined) return destination;
  const agent = await connectToAgent({ node: other.nodeId ?? other.node });
  await destination.agent.close();
  return { ...destination, agent, on: other.node };
}

/** Returns a source's service name and cell.toml. If they cannot be read, the build reports why. */
function identityOf({ source, name, stage }: Release): { name: string | undefined; config: ServiceConfig } {
  if (typeof source !== "string") return { name: name ?? source.name, config: {} };
  return orElse(() => serviceIdentity(source, name, stage), { name, config: {} });
}
