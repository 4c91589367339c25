import { nameList, notStartedError, UsageError } from "../../base/mod.ts";
import { isIdOf, type KeptHolder, type KeptService } from "../agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "./connect_to_agent.ts";

/** The agent that changes a service. Disposing of it closes the connection. */
export interface ServiceAgent extends AsyncDisposable {
  readonly agent: AgentClient;
  /** The service in the cluster; null for a node's own, such as a role, and for an unknown name. */
  readonly kept: KeptService | null;
  /** The node that `--on` names, if the service has other nodes too. */
  readonly only: KeptHolder | undefined;
}

/**
 * Connects to the agent for a command about `service` with the option `--on`. Throws like `assertMayName`, and NOT_FOUND
 * if the service is on other nodes.
 */
export async function connectToServiceAgent(service: string, on: string | undefined): Promise<ServiceAgent> {
  // This node's agent comes first, because it can take a service off a node that is down.
  const own = await askAgent(undefined, service, on);
  if (on === undefined || (own.kept !== null && holderNamed(own.kept, on) !== undefined)) return own;
  await own[Symbol.asyncDispose]();
  const there = await askAgent(on, service, on);
  if (there.kept === null || holderNamed(there.kept, on) !== undefined) return there;
  await there[Symbol.asyncDispose]();
  const nodes = nameList(nodesOf(there.kept).map(({ node }) => node));
  throw notStartedError("NOT_FOUND", `${service} is not deployed on ${on}${nodes === "" ? "" : `, but on ${nodes}`}`);
}

/** The nodes of a service, without those that it is leaving. */
export function nodesOf({ holders }: KeptService): KeptHolder[] {
  return holders.filter(({ state }) => state !== "leaving");
}

/** Throws UsageError if `--on` names a node of a service whose nodes the cluster chooses. */
export function assertMayName(kept: KeptService | null, on: string | undefined): void {
  if (kept === null || kept.isPinned || on === undefined) return;
  throw new UsageError(
    `the cluster chooses the nodes of ${kept.name}, so this is done on all of them: leave out --on. ` +
      `To take it off one node: cell move ${kept.name} ${on} NODE, or cell drain ${on}`,
  );
}

async function askAgent(node: string | undefined, service: string, on: string | undefined): Promise<ServiceAgent> {
  const agent = await connectToAgent({ node });
  try {
    const kept = await agent.kept(service);
    if (node !== undefined) assertMayName(kept, on);
    const only = kept !== null && on !== undefined && nodesOf(kept).length > 1 ? holderNamed(kept, on) : undefined;
    return { agent, kept, only, [Symbol.asyncDispose]: () => agent.close() };
  } catch (error) {
    await agent.close();
    throw error;
  }
}

function holderNamed(kept: KeptService, on: string): KeptHolder | undefined {
  return kept.isPinned && nodesOf(kept).find(({ node, nodeId }) => node === on || isIdOf(on, nodeId));
}
