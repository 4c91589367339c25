import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { stderrStyle } from "../terminal/color.ts";
import type { ReleaseOptions } from "./deploy_options.ts";
import type { DeploySource } from "./deploy_source.ts";
import { decommissionRole } from "./decommission_role.ts";
import { say } from "../terminal/stderr.ts";

/**
 * Prepares a role for the removal of surplus instances when a deploy lowers their count. Throws like
 * `decommissionRole`.
 */
export async function decommissionSurplus(
  agent: AgentClient,
  source: DeploySource,
  service: string,
  { instances, on }: Pick<ReleaseOptions, "instances" | "on">,
): Promise<void> {
  if (typeof source === "string" || instances === undefined || instances === 0) return;
  await decommissionRole({ roles: [source] }, agent, service, on, instances);
}

/**
 * Runs a role's `admit` hook, which throws before any change if the role cannot be deployed from this node. Returns
 * whether the role must run on this node.
 */
export async function admitRole(
  source: DeploySource,
  name: string | undefined,
  { instances, on, detach }: Pick<ReleaseOptions, "instances" | "on" | "detach">,
): Promise<boolean> {
  // Skip the hook with `--on`, because it checks this node and not the target. Also skip it with `--detach`, which must
  // not wait.
  if (typeof source === "string" || on !== undefined || detach || instances === 0) return false;
  return await source.admit?.(name ?? source.name) ?? false;
}

/** Runs a role's `settle` hook after its deploy, and prints the warnings that the hook returns. */
export async function settleRole(source: DeploySource, service: string, instances: number): Promise<void> {
  if (typeof source === "string" || source.settle === undefined || instances === 0) return;
  for (const warning of await source.settle(service, instances)) say(`${stderrStyle().yellow("warning:")} ${warning}`);
}

/** Whether a role's instances are spread over several nodes even without `--spread`. That requires other live nodes. */
export async function isSpreadByItself(source: DeploySource, instances: number | undefined): Promise<boolean> {
  if (typeof source === "string" || source.isSpread !== true || instances === undefined || instances < 2) return false;
  await using agent = await connectToAgent();
  const alive = (await agent.members()).filter(({ state }) => state === "alive").length;
  if (alive > 1 && alive < instances) {
    say(`${stderrStyle().yellow("warning:")} there are ${alive} nodes for ${instances} instances: some share one`);
  }
  return alive > 1;
}
