import { CellError, MINUTE, SECOND } from "../../lib/base/mod.ts";
import type { ClusterStatus } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import type { Program } from "../cli/command.ts";
import { exitWithError } from "../cli/exit_with_error.ts";
import { askFleet } from "../deploy/kept/fleet_queries.ts";
import { useServerNode } from "../remote/run_on_client.ts";
import { openSession } from "../remote/session.ts";
import { AS_AGENT } from "./host_facts.ts";
import type { HostShell } from "./host_shell.ts";
import { AGENT_BINARY } from "./layout.ts";

/** The lifetime of the join token. It is used at once, but ssh may ask for a password first. */
const TOKEN_MS = 10 * MINUTE;

/** The node that `--join` names. */
export interface ClusterMember {
  /**
   * The name of the cluster's preset of network timeouts, such as "wan". Undefined in a dry run if the `--join` node
   * has no peers yet.
   */
  readonly preset: string | undefined;
  /** Whether the node that has printed this `ClusterStatus` is in the same cluster. The text is empty if no agent runs. */
  sharesClusterWith(statusJson: string): boolean;
  /**
   * Joins a machine's node to the cluster, unless it is already a member. The token is passed on stdin, so that it is
   * not logged.
   */
  admit(shell: HostShell): Promise<void>;
}

/** Connects to the agent of `host` as `--remote` does, for the rest of this process. */
export async function connectToMember(host: string, program: Program, isDryRun: boolean): Promise<ClusterMember> {
  useServerNode(await openSession(host, (error) => exitWithError(error, program, "setup")), host);
  const agent = await connectToAgent();
  const status = await agent.cluster();
  if (isOut(status)) throw new CellError("FAILED_PRECONDITION", `--join: ${host} is out of its cluster. Name a member`);
  // Create a short-lived token just to turn the node's network on, because only then does the node publish its preset
  // of network timeouts.
  if (!status.network && !isDryRun) await agent.createToken({ ttlMs: SECOND });
  const { nodes } = await askFleet(agent);
  const sharesClusterWith = (statusJson: string): boolean => {
    const other: ClusterStatus | null = JSON.parse(statusJson || "null");
    return other?.cluster === status.cluster && !isOut(other);
  };
  return {
    sharesClusterWith,
    preset: nodes.find(({ id }) => id === status.nodeId)?.preset || undefined,
    async admit(shell) {
      // The node may already be a member, if its agent was not running during planning.
      if (sharesClusterWith(await shell.runAsRoot(`${AS_AGENT} ${AGENT_BINARY} call nucleus cluster`))) return;
      const { token } = await agent.createToken({ ttlMs: TOKEN_MS });
      await shell.runAsRoot(`${AS_AGENT} ${AGENT_BINARY} join -`, Buffer.from(token));
    },
  };
}

function isOut({ state }: ClusterStatus): boolean {
  return state === "left" || state === "removed";
}
