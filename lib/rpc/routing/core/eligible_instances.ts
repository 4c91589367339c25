import type { TrackedInstance } from "./tracked_instance.ts";

/**
 * The panic threshold: if a smaller fraction of the instances is healthy, health is ignored, so that the healthy few
 * are not overloaded.
 */
export const HEALTHY_SHARE_MIN = 0.5;

/** Whether an instance is up, not ejected, and has not asked callers to back off. */
export function isHealthy(instance: TrackedInstance, nowMs: number): boolean {
  return !instance.isSpent && nowMs >= instance.restsUntilMs;
}

/**
 * Whether an instance's weight is above 0. With weight 0 it is a standby, which gets calls only if no other instance
 * can.
 */
export function hasWeight({ weight }: TrackedInstance): boolean {
  return weight > 0;
}

/**
 * The instances that may get calls: the healthy ones. If those are too few, also the degraded ones; then also the ejected
 * ones; the ones that are down only if there is no other. `spare` instances could be connected to, and count as healthy.
 * Instances in maintenance are left out while any other is not down.
 */
export function eligibleOf<T extends TrackedInstance>(
  connected: readonly T[],
  spare: number,
  nowMs: number,
): readonly T[] {
  const serving = connected.filter(({ isInMaintenance }) => !isInMaintenance);
  const instances = serving.some(({ health }) => health !== "down") ? serving : connected;
  const needed = Math.max(1, instances.length * HEALTHY_SHARE_MIN - spare * (1 - HEALTHY_SHARE_MIN));
  const healthy = instances.filter((instance) => isHealthy(instance, nowMs));
  if (healthy.length >= needed) return healthy.some(hasWeight) ? healthy.filter(hasWeight) : healthy;
  const alive = instances.filter(({ health }) => health !== "down");
  const admitted = alive.filter(({ breaker }) => breaker.state === "closed");
  if (admitted.length >= needed) return admitted;
  return alive.length > 0 ? alive : instances;
}
