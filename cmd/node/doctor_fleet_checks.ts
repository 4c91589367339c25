import type { FleetNode, FleetStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, answeringMembers, askNodes } from "../../lib/service/agent_client/mod.ts";
import { nameList, SECOND } from "../../lib/base/mod.ts";
import { type Check, type CheckResult, ok, warn } from "../../lib/doctor/mod.ts";
import { MIXED_ADVICE, mixedReleases, mixedText } from "../observe/mixed_releases.ts";
import { refusedText } from "../observe/fleet_status_lines.ts";
import { tryAgent } from "../options/optional_agent.ts";

/** The timeout for the agent's answer. Another check reports an unresponsive agent. */
const AGENT_MS_MAX = 2 * SECOND;

/**
 * Returns the checks of `cell doctor` that compare the nodes of the cluster. The code of the built-in `roles` differs
 * between versions of Cell, so it is not compared.
 */
export function fleetChecks(roles: readonly string[]): Check[] {
  return [
    { name: "presets", run: () => withFleet(({ nodes }) => examinePresets(nodes)) },
    { name: "placement", run: () => withFleet(examineKept) },
    { name: "same code", run: () => withFleet((fleet, agent) => examineCode(fleet, agent, roles)) },
  ];
}

async function withFleet(
  examine: (fleet: FleetStatus, agent: AgentClient) => CheckResult | Promise<CheckResult>,
): Promise<CheckResult> {
  const finding = await tryAgent(AGENT_MS_MAX, async (agent) => await examine(await agent.fleet(), agent));
  return finding ?? ok("not checked: no agent of this version answers");
}

/**
 * Checks that all nodes use the same preset of network timeouts. Nodes with shorter timeouts would declare slower nodes
 * dead.
 */
function examinePresets(nodes: readonly FleetNode[]): CheckResult {
  const groups = [...Map.groupBy(nodes.filter(({ canKeep }) => canKeep), ({ preset }) => preset)];
  if (groups.length <= 1) return ok(groups.length === 0 ? "none is published" : `"${groups[0]![0]}" on every node`);
  const found = groups.map(([preset, same]) => `"${preset}" on ${nameList(same.map(({ name }) => name))}`);
  return warn(
    `the preset differs: ${found.join("; ")}`,
    "write the same `preset` below [network] in every node.toml, then `cell restart nucleus`",
  );
}

function examineKept(fleet: FleetStatus): CheckResult {
  const troubled = fleet.services.filter(({ problems }) => problems.length > 0).map(({ name }) => name);
  if (troubled.length > 0) return warn(`not as asked for: ${nameList(troubled)}`, "`cell health --all` says why");
  const refused = refusedText(fleet);
  if (refused !== undefined) return warn(refused, "compare the clocks and versions of the nodes");
  return ok(fleet.services.length === 0 ? "none" : `${fleet.services.length}, as asked for`);
}

async function examineCode(fleet: FleetStatus, agent: AgentClient, roles: readonly string[]): Promise<CheckResult> {
  const answers = await askNodes(answeringMembers(await agent.members()), (remote) => remote.status(), AGENT_MS_MAX);
  const mixed = mixedReleases(answers, new Set([...roles, ...fleet.services.map(({ name }) => name)]));
  if (mixed.length > 0) return warn(mixed.map(mixedText).join("; "), MIXED_ADVICE);
  return ok("no service differs between the nodes that answer");
}
