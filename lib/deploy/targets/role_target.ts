import { pollWithin, SECOND, UsageError } from "../../base/mod.ts";
import type { Member } from "../../service/agent_api/mod.ts";
import type { RoleEntry } from "../../service/role/mod.ts";
import { type Context, type DeployOptions, report, type Share, type Target } from "../model/mod.ts";
import { spread } from "./spread_placement.ts";

/** The time for a suspect node to show that it lives. One missed probe, as in a restart, must not cost it its share. */
const REFUTATION_MS_MAX = 2 * SECOND;

/**
 * Returns the nodes of a role: one, or all with a share each. Runs the role's `admit` hook, which throws before any
 * change if the role cannot be deployed from this node.
 */
export async function roleTarget(
  context: Pick<Context, "agent" | "emit">,
  role: RoleEntry,
  name: string,
  options: DeployOptions,
): Promise<Target> {
  const { spread: by, instances = 0, minReplicas = 0, on, detach } = options;
  if (by !== undefined && instances < Math.max(1, minReplicas)) {
    throw new UsageError(`--spread: how many? Give --instances COUNT, at least ${Math.max(1, minReplicas)}`);
  }
  // The hook checks this node and not that of `--on`, and `--detach` must not wait for it.
  const isNeededHere = on === undefined && !detach && options.instances !== 0 && await role.admit?.(name) === true;
  if (by === undefined && (on !== undefined || !role.isSpread || instances < 2)) return { kind: "node" };
  const members = await pollWithin(
    REFUTATION_MS_MAX,
    () => context.agent.members(),
    (all) => all.every(({ state }) => state !== "suspect"),
  );
  const alive = members.filter(({ state }) => state === "alive");
  if (by === undefined && alive.length < 2) return { kind: "node" };
  if (by === undefined && alive.length < instances) {
    const text = `there are ${alive.length} nodes for ${instances} instances: some share one`;
    report(context, "instances-share-node", name, text);
  }
  const away = members.filter(({ state }) => state === "suspect" || state === "failed");
  report(context, "node-absent", name, away.map((member) => `${member.name} is ${member.state}, and gets no instance`));
  const shares = sharesOf(alive, options);
  // The instances on other nodes wait for the files that the role has on this one.
  if (isNeededHere && !shares.some(({ member }) => member.isSelf)) {
    shares.push({ ...shares.pop()!, member: alive.find(({ isSelf }) => isSelf)! });
  }
  return { kind: "node", spread: { shares, away } };
}

/** Computes each node's share. The bounds are distributed like the instances, so that each node's stay consistent. */
function sharesOf(members: readonly Member[], options: DeployOptions): Share[] {
  const { spread: by = "node", instances, minReplicas, maxReplicas } = options;
  return members.map((member, index): Share => {
    const shareOf = (count: number): number => spread(members, by, count)[index]!;
    const counts = {
      replicas: shareOf(instances!),
      ...minReplicas !== undefined && { minReplicas: shareOf(minReplicas) },
      ...maxReplicas !== undefined && { maxReplicas: shareOf(maxReplicas) },
    };
    return { member, counts };
  }).filter(({ counts }) => counts.replicas !== 0);
}
