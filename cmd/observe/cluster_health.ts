import { rolloutNotice } from "../../lib/base/mod.ts";
import {
  type FleetStatus,
  type Health,
  isClusterFault,
  type KeptService,
  type Member,
  type NodeStatus,
  shortNodeId,
} from "../../lib/service/agent_api/mod.ts";
import {
  type AgentClient,
  answeringMembers,
  askFleet,
  askNodes,
  type NodeAnswer,
} from "../../lib/service/agent_client/mod.ts";
import { MIXED_ADVICE, mixedReleases, mixedText } from "./mixed_releases.ts";
import { refusedText, tooOldText } from "./fleet_status_lines.ts";

/** The result of `cell health --all`. Warnings do not make a cluster unhealthy. */
export interface ClusterHealth extends Health {
  warnings: string[];
}

/** A node's own health, and what is deployed on it. */
type NodeReport = NodeStatus & { readonly health: Health };

/**
 * Collects every node's health and adds the cluster-wide checks. The check that nodes run the same code skips the
 * built-in `roles`, whose code differs between versions of Cell.
 */
export async function clusterHealth(agent: AgentClient, roles: readonly string[]): Promise<ClusterHealth> {
  const [fleet, members] = await Promise.all([askFleet(agent), agent.members()]);
  const answers = await askNodes(answeringMembers(members), async (remote) => {
    const [health, status] = await Promise.all([remote.health(), remote.status()]);
    return { ...status, health };
  });
  return healthOf(fleet, members, answers, roles);
}

function healthOf(
  fleet: FleetStatus,
  members: readonly Member[],
  answers: readonly NodeAnswer<NodeReport>[],
  roles: readonly string[],
): ClusterHealth {
  const isDrained = ({ id }: Member): boolean => fleet.nodes.some((node) => node.id === id && node.isDrained);
  const failed = members.filter(({ state }) => state === "failed");
  const ignored = new Set([
    ...roles,
    ...fleet.services.filter(({ release }) => release !== null).map(({ name }) => name),
  ]);
  const problems = [
    ...failed.filter((member) => !isDrained(member)).map((member) => failedText(member, members)),
    ...fleet.services.flatMap((kept) => faultsOf(kept).map((problem) => `${kept.name}: ${problem}`)),
    ...answers.flatMap(({ member: { name }, value, error }) => {
      if (error !== undefined) return isClosed(error) ? [] : [`node ${name} does not answer: ${error.message}`];
      const own = [...(value.health.healthy ? [] : value.health.problems), ...warningsOf(value).filter(isClusterFault)];
      return own.map((problem) => `node ${name}: ${problem}`);
    }),
    ...mixedReleases(answers, ignored).map((mixed) => `${mixedText(mixed)}: ${MIXED_ADVICE}`),
  ];
  const warnings = [
    ...failed.filter(isDrained).map(({ name }) => `node ${name} is drained and off`),
    ...fleet.services.flatMap(({ name, notes }) => notes.map((note) => `${name}: ${note}`)),
    ...answers.flatMap(({ member: { name }, value, error }) => {
      if (error !== undefined) return isClosed(error) ? [`node ${name} refuses to be asked from here`] : [];
      return warningsOf(value).filter((warning) => !isClusterFault(warning)).map((warning) =>
        `node ${name}: ${warning}`
      );
    }),
    ...[tooOldText(fleet), refusedText(fleet)].filter((text) => text !== undefined),
  ];
  return { healthy: problems.length === 0, problems, warnings };
}

/** A kept service's problems, without the notice of a canary. A canary may run for hours, and is not a fault. */
function faultsOf(kept: KeptService): string[] {
  return kept.problems.filter((problem) => kept.canary === undefined || problem !== rolloutNotice(kept));
}

/** Describes a failed node. Adds its id if the name is ambiguous, as when a machine has rejoined without its keys. */
function failedText({ id, name }: Member, members: readonly Member[]): string {
  if (!members.some((other) => other.name === name && other.id !== id)) return `node ${name} has failed`;
  const shortId = shortNodeId(id);
  return `node ${name} (${shortId}) has failed, and another node has its name. If it is gone for good: ` +
    `cell members remove ${shortId}`;
}

function warningsOf({ health, network }: NodeReport): string[] {
  return [...(health.healthy ? health.problems : []), network.warning].filter((warning) => warning !== null);
}

/** Whether the other node's `managers` list excludes this node. That is intended, and not a failure. */
function isClosed({ code }: { code: string }): boolean {
  return code === "PERMISSION_DENIED";
}
