import {
  type Finding,
  type FleetStatus,
  type KeptService,
  type Member,
  shortNodeId,
} from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, answeringMembers, askNodes, type NodeAnswer } from "../../lib/service/agent_client/mod.ts";
import {
  type FindingCode,
  healthOf,
  isInHealth,
  keptFindings,
  type KnownFinding,
  lineOf,
  ruleOf,
} from "../../lib/service/findings/mod.ts";
import type { HealthReport } from "./health_report.ts";
import { refusedText } from "./fleet_status_lines.ts";

/** A finding, its line, and the list in which the report has that line. */
interface Entry {
  readonly finding: Finding;
  readonly line: string;
  readonly list: "problems" | "warnings" | "none";
}

/** Collects every node's health and adds the cluster-wide checks. */
export async function clusterHealth(agent: AgentClient): Promise<HealthReport> {
  const [fleet, members] = await Promise.all([agent.fleet(), agent.members()]);
  return clusterReport(fleet, members, await askNodes(answeringMembers(members), (remote) => remote.findings()));
}

/** Judges a cluster by the answers of its nodes. */
export function clusterReport(
  fleet: FleetStatus,
  members: readonly Member[],
  answers: readonly NodeAnswer<Finding[]>[],
): HealthReport {
  const ofFleet = (code: FindingCode, text: string | undefined): Entry[] => text ? [entryOf({ code, text })] : [];
  const entries = [
    ...members.filter(({ state }) => state === "failed").map((one) => entryOf(failureOf(one, members, fleet))),
    ...fleet.services.flatMap(keptEntries),
    ...withOneLoss(answers.flatMap(nodeEntries)),
    ...ofFleet("records-refused", refusedText(fleet)),
  ];
  const linesOf = (list: Entry["list"]): string[] => entries.filter((one) => one.list === list).map(({ line }) => line);
  const problems = linesOf("problems");
  const warnings = linesOf("warnings");
  return { healthy: problems.length === 0, problems, warnings, findings: entries.map(({ finding }) => finding) };
}

/** Every node reports that no public node is left. */
function withOneLoss(entries: readonly Entry[]): Entry[] {
  const isLoss = ({ finding }: Entry): boolean => finding.code === "no-public-node";
  const first = entries.find(isLoss);
  return entries.filter((entry) => entry === first || !isLoss(entry));
}

function entryOf(finding: Finding): Entry {
  return { finding, line: lineOf(finding), list: ruleOf(finding).fails ? "problems" : "warnings" };
}

function keptEntries(kept: KeptService): Entry[] {
  const notes = kept.notes.map((text): KnownFinding => ({ code: "kept-note", service: kept.name, text }));
  // A canary may run for hours, and the operator who started it needs no warning.
  return [...keptFindings(kept), ...notes].map((finding) =>
    finding.code === "canary-running" ? { ...entryOf(finding), list: "none" } : entryOf(finding)
  );
}

function nodeEntries({ member: { name: node }, value, error }: NodeAnswer<Finding[]>): Entry[] {
  if (error?.code === "PERMISSION_DENIED") {
    return [entryOf({ code: "node-unmanaged", node, text: `node ${node} refuses to be asked from here` })];
  }
  if (error !== undefined) {
    return [entryOf({ code: "node-silent", node, text: `node ${node} does not answer: ${error.message}` })];
  }
  const { healthy } = healthOf(value);
  return value.map((finding) => {
    const { line, list } = entryOf(finding);
    // An unhealthy node's warnings stand among its problems, as in its own report, since they may be the cause.
    const isListed = !healthy && isInHealth(finding);
    return { finding: { ...finding, node }, line: `node ${node}: ${line}`, list: isListed ? "problems" : list };
  });
}

function failureOf(member: Member, members: readonly Member[], { nodes }: FleetStatus): KnownFinding {
  const node = member.name;
  return nodes.some(({ id, isDrained }) => id === member.id && isDrained)
    ? { code: "node-drained", node, text: `node ${node} is drained and not reachable from here` }
    : { code: "node-failed", node, text: failedText(member, members) };
}

/** Describes a failed node. Adds its id if the name is ambiguous, as when a machine has rejoined without its keys. */
function failedText({ id, name }: Member, members: readonly Member[]): string {
  if (!members.some((other) => other.name === name && other.id !== id)) return `node ${name} has failed`;
  const shortId = shortNodeId(id);
  return `node ${name} (${shortId}) has failed, and another node has its name. If it is gone for good: ` +
    `cell members remove ${shortId}`;
}
