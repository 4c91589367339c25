import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import type { Member as Node, NetworkState } from "../../service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import { SECOND } from "../../base/mod.ts";
import { home, keysDirectory } from "../../host/home/mod.ts";
import { localAgent } from "../../service/network/mod.ts";

/** The node agent remembers its cluster in this file. */
const CLUSTER_FILE = "cluster.json";

/** The network states that mean that this node is no longer in its cluster. */
const ENDED: ReadonlySet<NetworkState> = new Set(["left", "removed"]);
/** How long a stopping instance waits for its agent's answer. */
const ASK_MS_MAX = 1 * SECOND;
/** Within this time after its start, an agent has heard of all nodes that it can reach, and of their instances. */
const HEARING_MS = 5 * SECOND;

/** The id of this machine's node; undefined without an agent. */
export async function nodeId(): Promise<string | undefined> {
  return localAgent().state() === "absent"
    ? undefined
    : await localAgent().self().then(({ id }) => id, () => undefined);
}

/** Returns a substitute for the node id when no agent runs. It is the same for all processes with this Cell home. */
export function machineName(): string {
  return createHash("sha256").update(`${hostname()} ${home()}`).digest("hex");
}

/**
 * Returns the cluster's nodes, including this node and nodes that have left. Without a cluster, returns only this node,
 * or no node if no agent runs. Undefined if the answer is unavailable now.
 */
export async function nodes(): Promise<Node[] | undefined> {
  if (localAgent().state() === "absent") return existsSync(join(keysDirectory(), CLUSTER_FILE)) ? undefined : [];
  return await askAgent(async (agent) => {
    const { state } = await agent.cluster();
    return state === "starting" || state === "failed" ? undefined : await agent.members();
  });
}

/** Whether the local agent has run long enough to have heard from every reachable node. */
export async function hasHeardCluster(): Promise<boolean> {
  if (await isAlone()) return true;
  return (await nodes())?.some(({ isSelf, sinceMs }) => isSelf && sinceMs > HEARING_MS) === true;
}

/**
 * Returns the id of this machine's cluster, or of the cluster that it would found. Undefined if the agent does not
 * answer.
 */
export async function clusterId(): Promise<string | undefined> {
  return (await askAgent((agent) => agent.cluster()))?.cluster;
}

/**
 * Reports whether this machine belongs to no cluster; false if that is unknown. It does not use the member list, which
 * is incomplete for a while after a start.
 */
export async function isAlone(): Promise<boolean> {
  if (localAgent().state() === "absent") return !existsSync(join(keysDirectory(), CLUSTER_FILE));
  const status = await askAgent((agent) => agent.cluster());
  return status !== undefined && (status.state === "off" || ENDED.has(status.state));
}

/** Reports whether this node has left its cluster or was removed from it. */
export async function hasLeftCluster(): Promise<boolean> {
  const status = await askAgent((agent) => agent.cluster());
  return status !== undefined && ENDED.has(status.state);
}

/**
 * How many instances of a deployed service this node shall have: 0 if it was removed. Undefined if it was only stopped, or if
 * nobody can tell.
 */
export async function wantedInstances(service: string): Promise<number | undefined> {
  return await askAgent(async (agent) => {
    const found = (await agent.status()).services.find(({ name }) => name === service);
    if (found === undefined) return 0;
    return found.replicas === 0 ? undefined : found.replicas;
  }, { timeoutMs: ASK_MS_MAX });
}

/** Returns the answer to `question`; undefined if the agent does not answer. */
async function askAgent<T>(question: (agent: AgentClient) => Promise<T>, options = {}): Promise<T | undefined> {
  try {
    await using agent = await connectToAgent(options);
    return await question(agent);
  } catch {
    return undefined;
  }
}
