import type { FleetNode, FleetStatus } from "../../lib/service/agent_api/mod.ts";
import { nameList, SECOND } from "../../lib/base/mod.ts";
import { type CheckResult, type Checks, ok, warn } from "../../lib/doctor/mod.ts";
import { refusedText } from "../observe/fleet_status_lines.ts";
import { tryAgent } from "../../lib/service/agent_client/mod.ts";

/** The timeout for the agent's answer. Another check reports an unresponsive agent. */
const AGENT_MS_MAX = 2 * SECOND;

/** The checks of `cell doctor` that compare the nodes of the cluster. */
export const FLEET_CHECKS: Checks = {
  presets: () => withFleet(({ nodes }) => examinePresets(nodes)),
  placement: () => withFleet(examineKept),
};

async function withFleet(examine: (fleet: FleetStatus) => CheckResult): Promise<CheckResult> {
  const finding = await tryAgent(AGENT_MS_MAX, async (agent) => examine(await agent.fleet()));
  return finding ?? ok("not checked: the agent does not run, or does not answer");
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
