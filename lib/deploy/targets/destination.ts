import { orElse } from "../../base/mod.ts";
import { type ServiceConfig, serviceIdentity } from "../../package/mod.ts";
import type { KeptService } from "../../service/agent_api/mod.ts";
import { type AgentClient, assertMayName, connectToAgent, nodesOf } from "../../service/agent_client/mod.ts";
import { type DeployOptions, type Release, report, type Reporter, type Target } from "../model/mod.ts";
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
    const kept = isPlaced || name === undefined ? null : await agent.kept(name);
    assertMayName(kept, on);
    const { source } = release;
    if (isPlaced || name === undefined || (kept !== null && !kept.isPinned)) {
      const owner = isPlaced && typeof source !== "string" ? await onlyOtherOwner(agent, name!) : undefined;
      return await movedTo(owner, { agent, on, target: { kind: "cluster" } });
    }
    if (typeof source !== "string") {
      return { agent, on, target: await roleTarget({ ...context, agent }, source, name, options) };
    }
    if (config.cluster !== undefined) {
      report(
        context,
        "cluster-table-unused",
        name,
        `[cell.cluster] of ${name} is not used, because --on names the node`,
      );
    }
    if (kept === null && !(await agent.whereabouts(name)).canPin) return { agent, on, target: { kind: "node" } };
    return await pinnedDestination(agent, kept, on);
  } catch (error) {
    await agent.close();
    throw error;
  }
}

/**
 * Returns the nodes of a service without placement, and the agent of one that has the service already. Only such a node
 * can read the variables that the release carries over.
 */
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
  const other = before.find(({ state }) => state !== "missing");
  const isHere = before.some(({ nodeId }) => nodeId === self.id);
  return await movedTo(isHere ? undefined : other, { agent, on, target });
}

/** Returns the one other node that has a role as its own, unless this one has it too. A placement continues its options. */
async function onlyOtherOwner(agent: AgentClient, role: string): Promise<NamedNode | undefined> {
  const [node, second] = await findService(agent, role) === null ? (await agent.whereabouts(role)).deployedOn : [];
  return node === undefined || second !== undefined ? undefined : { node };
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
