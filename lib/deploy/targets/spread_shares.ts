import { CellError, ONE_PER_NODE_TEXT, pollWithin, SECOND, UsageError } from "../../base/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import type { Member, ScaledDeployRequest, Spread } from "../../service/agent_api/mod.ts";
import type { Context, Share, Spreading, SpreadPlacement } from "../model/mod.ts";
import { spread } from "./spread_placement.ts";
import { ableMembers } from "./unfit_nodes.ts";

/** The time for a suspect node to show that it lives. One missed probe, as in a restart, must not cost it its share. */
const REFUTATION_MS_MAX = 2 * SECOND;

/** Gives each live node that fits its share of the replicas. Throws if the count does not fit the service. */
export async function placeShares(
  context: Context,
  { by, replicas, isNeededHere }: Spreading,
  request: ScaledDeployRequest,
): Promise<Pick<SpreadPlacement, "shares" | "away">> {
  const { service, minReplicas, maxReplicas } = request;
  assertBetween(replicas, minReplicas, maxReplicas);
  const members = await pollWithin(
    REFUTATION_MS_MAX,
    () => context.agent.members(),
    (all) => all.every(({ state }) => state !== "suspect"),
  );
  const alive = await ableMembers(context, members.filter(({ state }) => state === "alive"), request);
  const away = members.filter(({ state }) => state === "suspect" || state === "failed");
  if (away.length > 0) context.emit({ kind: "without-share", members: away });
  const placed = sharesOf(alive, by, replicas, minReplicas, maxReplicas);
  const crowded = placed.find((share) => share.replicas > 1);
  if (crowded !== undefined && packageManifest(request.package).isSingle) {
    const what = `spreading ${service} gives ${crowded.member.name} ${crowded.replicas} replicas`;
    throw new CellError("FAILED_PRECONDITION", `${what}: ${ONE_PER_NODE_TEXT}`);
  }
  const self = alive.find(({ isSelf }) => isSelf);
  const isLeftOut = isNeededHere && self !== undefined && !placed.some(({ member }) => member === self);
  return { shares: isLeftOut ? placed.with(-1, { ...placed.at(-1)!, member: self }) : placed, away };
}

function assertBetween(replicas: number, min: number | undefined, max: number | undefined): void {
  if (min !== undefined && replicas < min) {
    throw new UsageError(`--replicas ${replicas} is less than the minimum, ${min}`);
  }
  if (max !== undefined && replicas > max) {
    throw new UsageError(`--replicas ${replicas} is more than the maximum, ${max}`);
  }
}

/**
 * Computes each node's share. The minimum and maximum are distributed like the replicas, so each node's bounds stay
 * consistent.
 */
function sharesOf(
  members: readonly Member[],
  by: Spread,
  replicas: number,
  min: number | undefined,
  max: number | undefined,
): Share[] {
  const shareOf = (count: number | undefined): number[] | undefined =>
    count === undefined ? undefined : spread(members, by, count);
  const wanted = shareOf(replicas) ?? [];
  const least = shareOf(min);
  const most = shareOf(max);
  return members
    .map((member, index) => ({
      member,
      replicas: wanted[index]!,
      minReplicas: least?.[index],
      maxReplicas: most?.[index],
    }))
    .filter((share) => share.replicas > 0);
}
