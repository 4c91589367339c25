import { connectToAgent } from "../../service/agent_client/mod.ts";
import { type DeploySource, type ReleaseOptions, report, type Reporter } from "../model/mod.ts";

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
export async function isSpreadByItself(
  context: Reporter,
  source: DeploySource,
  instances: number | undefined,
): Promise<boolean> {
  if (typeof source === "string" || source.isSpread !== true || instances === undefined || instances < 2) return false;
  await using agent = await connectToAgent();
  const alive = (await agent.members()).filter(({ state }) => state === "alive").length;
  if (alive > 1 && alive < instances) {
    const text = `there are ${alive} nodes for ${instances} instances: some share one`;
    report(context, "instances-share-node", source.name, text);
  }
  return alive > 1;
}
