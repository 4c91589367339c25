import { UsageError } from "../../base/mod.ts";
import { connectToAgent } from "../../service/agent_client/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import { type DeployOptions, type DeploySource, report, type Reporter, type Target } from "../model/mod.ts";

/**
 * Returns the nodes of a role: one, or all with a share each. Runs the role's `admit` hook, which throws before any
 * change if the role cannot be deployed from this node.
 */
export async function roleTarget(
  context: Reporter,
  role: RoleEntry,
  name: string,
  { spread, instances, on, detach }: DeployOptions,
): Promise<Target> {
  if (spread !== undefined && !instances) {
    throw new UsageError("--spread: how many? Give --instances COUNT, at least 1");
  }
  // The hook checks this node and not that of `--on`, and `--detach` must not wait for it.
  const isNeededHere = on === undefined && !detach && instances !== 0 && await role.admit?.(name) === true;
  const isSpread = spread !== undefined || (on === undefined && await isSpreadByItself(context, role, instances));
  return isSpread ? { kind: "spread", by: spread ?? "node", replicas: instances!, isNeededHere } : { kind: "node" };
}

/** Runs a role's `settle` hook after its deploy, and reports the warnings that the hook returns. */
export async function settleRole(
  context: Reporter,
  source: DeploySource,
  service: string,
  instances: number,
): Promise<void> {
  if (typeof source === "string" || source.settle === undefined || instances === 0) return;
  report(context, "role-warning", service, await source.settle(service, instances));
}

/** Whether a role's instances are spread over several nodes even without `--spread`. That requires other live nodes. */
async function isSpreadByItself(context: Reporter, role: RoleEntry, instances = 1): Promise<boolean> {
  if (role.isSpread !== true || instances < 2) return false;
  await using agent = await connectToAgent();
  const alive = (await agent.members()).filter(({ state }) => state === "alive").length;
  if (alive > 1 && alive < instances) {
    const text = `there are ${alive} nodes for ${instances} instances: some share one`;
    report(context, "instances-share-node", role.name, text);
  }
  return alive > 1;
}
