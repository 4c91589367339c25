import type { Directory } from "../../rpc/routing/mod.ts";
import type { AgentConnection, Signatures } from "../agent_api/mod.ts";

/** The node on another machine that a command with `--remote` uses instead of the local one. */
export interface RemoteNode {
  /** Finds the services of that node's cluster. */
  readonly directory: Directory;
  /** Connects to its agent. Throws UNAVAILABLE if none runs. */
  connectAgent(signatures: Signatures): Promise<AgentConnection>;
}

let chosen: RemoteNode | undefined;

/** Routes all later connections of this process, to services and to agents, through `node`. */
export function useRemoteNode(node: RemoteNode): void {
  chosen = node;
}

/** The node of `useRemoteNode`; undefined if this process uses the node of its own home. */
export function remoteNode(): RemoteNode | undefined {
  return chosen;
}
