import {
  CellError,
  formatAddress,
  holdsWithin,
  isPrivateAddress,
  MINUTE,
  MS,
  SECOND,
  toCellError,
} from "../../lib/base/mod.ts";
import { joinWarnings } from "../../lib/deploy/mod.ts";
import type { ClusterStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { reportAndExit } from "../command/report_error.ts";
import { delegationOf } from "../domains/delegate.ts";
import { absentPublicNodes } from "../domains/public_nodes.ts";
import { useServerNode } from "../remote/run_on_client.ts";
import { openSession } from "../remote/session.ts";
import { shareConnection, THIS_MACHINE } from "../remote/ssh.ts";
import { replacementSteps } from "./replacement_steps.ts";
import { AS_AGENT } from "./host_facts.ts";
import type { HostShell } from "./host_shell.ts";
import { openJoinTunnel, TUNNEL_ADDRESS } from "./join_tunnel.ts";
import { AGENT_BINARY } from "../remote/setup_layout.ts";

/** The lifetime of the join token. It is used at once, but ssh may ask for a password first. */
const TOKEN_MS = 10 * MINUTE;
/** How long the `--join` node tries to reach the machine's node. */
const CONTACT_MS_MAX = 30 * SECOND;
const CONTACT_POLL_MS = 500 * MS;

/** The node that `--join` names. */
export interface ClusterMember {
  /**
   * The name of the cluster's preset of network timeouts, such as "wan". Undefined in a dry run if the `--join` node
   * has no peers yet.
   */
  readonly preset: string | undefined;
  /** What `admit` does to a machine that is no member yet. */
  readonly steps: readonly string[];
  /** Whether the node that has printed this `ClusterStatus` is in the same cluster. The text is empty if no agent runs. */
  sharesClusterWith(statusJson: string): boolean;
  /**
   * Joins a machine's node to the cluster, unless it is already a member. The token is passed on stdin, so that it is
   * not logged.
   */
  admit(shell: HostShell): Promise<void>;
  /**
   * Waits until the `--join` node sees the machine's node, and makes it dial that node meanwhile. Returns a warning if
   * they stay apart.
   */
  contact(shell: HostShell): Promise<string[]>;
  /** Returns the warnings of `cell join` about the cluster's data. They fail no setup. */
  joinWarnings(): Promise<string[]>;
  /** Says what is left to do if the new public node on `newHost` replaces lost ones. */
  stepsLeft(newHost: string): Promise<string[]>;
}

/**
 * Connects to the agent of `host` as `--remote` does, for the rest of this process. With a `recoveryKey`,
 * `admit` first makes that node an authority.
 */
export async function connectToMember(
  host: string,
  isDryRun: boolean,
  recoveryKey: Uint8Array | undefined,
): Promise<ClusterMember> {
  await shareConnection(host);
  useServerNode(await openSession(host, reportAndExit), host);
  const agent = await connectToAgent();
  const status = await agent.cluster();
  if (isOut(status)) throw new CellError("FAILED_PRECONDITION", `--join: ${host} is out of its cluster. Name a member`);
  // Create a short-lived token just to turn the node's network on, because only then does the node publish its preset
  // of network timeouts.
  if (!status.network && !isDryRun) await agent.createToken({ ttlMs: SECOND });
  const { nodes } = await agent.fleet();
  const sharesClusterWith = (statusJson: string): boolean => {
    const other: ClusterStatus | null = JSON.parse(statusJson || "null");
    return other?.cluster === status.cluster && !isOut(other);
  };
  const promotes = recoveryKey !== undefined && !status.authority;
  return {
    steps: [
      ...promotes ? [`make ${status.node} an authority, with the recovery key`] : [],
      `join the cluster of ${host}, with its preset`,
    ],
    sharesClusterWith,
    preset: nodes.find(({ id }) => id === status.nodeId)?.preset || undefined,
    async admit(shell) {
      // The node may already be a member, if its agent was not running during planning.
      if (sharesClusterWith(await statusJsonOf(shell))) return;
      if (promotes) await agent.promote(status.nodeId, recoveryKey);
      try {
        await join(agent, shell);
      } catch (error) {
        // An authority behind NAT accepts no connection from outside, but this machine reaches both ends over ssh.
        const { authority, addresses, nodePort } = await agent.cluster();
        const lanAddress = addresses.find(isPrivateAddress);
        if (!authority || lanAddress === undefined || nodePort === null || shell.host === THIS_MACHINE) throw error;
        using tunnel = await openJoinTunnel(host, formatAddress(lanAddress, nodePort));
        await join(agent, shell.withSshOptions(tunnel.sshOptions), TUNNEL_ADDRESS).catch((second: unknown) => {
          const { code, message } = toCellError(error);
          const reason = toCellError(second).message;
          throw reason === message ? error : new CellError(code, `${message} Through an ssh tunnel, ${reason}`);
        });
      }
    },
    joinWarnings: () => joinWarnings(agent),
    async stepsLeft(newHost) {
      const lost = await absentPublicNodes(agent);
      const remote = newHost === THIS_MACHINE ? "" : ` --remote ${newHost}`;
      const delegation = lost.length === 0 ? null : await delegationOf(agent);
      return replacementSteps(lost, delegation?.name, remote);
    },
    async contact(shell) {
      const { nodeId, node, addresses, nodePort }: ClusterStatus = JSON.parse(await statusJsonOf(shell));
      const targets = nodePort === null ? [] : addresses.map((address) => formatAddress(address, nodePort));
      const isReached = await holdsWithin(CONTACT_MS_MAX, async () => {
        if ((await agent.members()).some(({ id, state }) => id === nodeId && state === "alive")) return true;
        for (const target of targets) await agent.dialMember(target);
        return false;
      }, { intervalMs: CONTACT_POLL_MS });
      if (isReached) return [];
      const advice = `Open the ports in the firewall, check addresses in the node.toml of ${node}, and run setup again`;
      return [`${node} is a member, but ${status.node} does not reach it at ${targets.join(", ")}. ${advice}`];
    },
  };
}

/** Joins a machine's node with a new token of `agent`: at `address`, or else at the token's addresses. */
async function join(agent: AgentClient, shell: HostShell, address = ""): Promise<void> {
  const { token } = await agent.createToken({ ttlMs: TOKEN_MS });
  await shell.runAsRoot(`${AS_AGENT} ${AGENT_BINARY} join - ${address}`, Buffer.from(token));
}

function statusJsonOf(shell: HostShell): Promise<string> {
  return shell.runAsRoot(`${AS_AGENT} ${AGENT_BINARY} call nucleus cluster`);
}

function isOut({ state }: ClusterStatus): boolean {
  return state === "left" || state === "removed";
}
