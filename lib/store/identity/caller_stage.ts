import { CellError, SECOND, stageSuffix, toCellError } from "../../base/mod.ts";
import { recordedStage } from "../../host/home/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { outsideCalls } from "../../rpc/mod.ts";
import type { Whereabouts } from "../../service/agent_api/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";

const ASK_MS_MAX = 5 * SECOND;

/** Asks a node's agent about a service. Without `node`, asks the local agent. */
export type AskAgent = (service: string, node?: string) => Promise<Pick<Whereabouts, "stage" | "deployedOn">>;

/** The cached stage of each connection; undefined means production. Only definite answers are cached. */
const stages = new WeakMap<Peer, string | undefined>();

/**
 * The stage of the service behind a connection; undefined for production. For a caller of another node this asks the agents, and
 * throws UNAVAILABLE if they cannot tell.
 */
export async function stageOfCaller(
  service: string,
  peer: Peer,
  ask: AskAgent = askAgent,
): Promise<string | undefined> {
  if (stageSuffix(service) === undefined) return undefined;
  if (peer.kind === "process") return recordedStage(service)?.name;
  if (peer.kind !== "instance" || peer.clusterKey !== undefined) return undefined;
  if (stages.has(peer)) return stages.get(peer);
  let isDeployed = false;
  try {
    const here = await ask(service);
    isDeployed = here.deployedOn.includes(peer.nodeName);
    // This node may lack the records of a new stage. The node that runs the caller has them.
    const stage = here.stage ?? (await ask(service, peer.node)).stage;
    stages.set(peer, stage);
    return stage;
  } catch (error) {
    // Assume production if the service is known to be deployed there, and its agent is down or refuses this node.
    if (isDeployed) return undefined;
    const { message } = toCellError(error);
    throw new CellError("UNAVAILABLE", `asking the agent for the stage of ${service}: ${message}; nothing was done`);
  }
}

function askAgent(service: string, node?: string): Promise<Whereabouts> {
  return outsideCalls(async () => {
    await using agent = await connectToAgent({ timeoutMs: ASK_MS_MAX, node });
    return await agent.whereabouts(service);
  });
}
