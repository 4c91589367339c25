import type { CatalogInstance } from "../../service/agent_api/mod.ts";
import { MS } from "../../base/mod.ts";

/**
 * The smallest round trip within a region that is reported to callers. Callers measure smaller differences themselves.
 */
export const SHOWN_MS_MIN = 5 * MS;
/** An estimate is republished when it changes by at least this fraction and by at least `SHOWN_MS_MIN / 2`. */
const CHANGE_SHARE = 0.2;

/**
 * The round-trip estimates published to callers. Each change sends a list to every caller, so small changes are
 * suppressed.
 */
export class RttEstimates {
  readonly #shownMs = new Map<string, number>();

  /**
   * Returns the instances with `CatalogInstance.rttMs` filled in. Callers treat a missing estimate as near, so an
   * instance without one gets the median of its group: the instances inside this node's region, or those outside.
   */
  addTo(instances: readonly CatalogInstance[], self: { id: string; region: string }): CatalogInstance[] {
    const isWithin = ({ region }: CatalogInstance): boolean => region === self.region;
    const medianOf = (group: readonly CatalogInstance[]): number | undefined => {
      const knownMs = group.flatMap(({ nodeId }) => this.#shownMs.get(nodeId) ?? []).sort((a, b) => a - b);
      return knownMs[knownMs.length >> 1];
    };
    const withinMs = medianOf(instances.filter(isWithin));
    const outsideMs = medianOf(instances.filter((instance) => !isWithin(instance)));
    return instances.map((instance) => {
      if (instance.nodeId === self.id) return instance;
      const rttMs = this.#shownMs.get(instance.nodeId) ?? (isWithin(instance) ? withinMs : outsideMs);
      const isTold = rttMs !== undefined && (rttMs >= SHOWN_MS_MIN || !isWithin(instance));
      return isTold ? { ...instance, rttMs } : instance;
    });
  }

  /** Records the estimate for a node. Returns whether callers should be notified soon. */
  update(node: string, rttMs: number): boolean {
    const beforeMs = this.#shownMs.get(node);
    const isSame = beforeMs !== undefined &&
      Math.abs(rttMs - beforeMs) < Math.max(SHOWN_MS_MIN / 2, CHANGE_SHARE * beforeMs);
    if (isSame) return false;
    this.#shownMs.set(node, Math.round(10 * rttMs) / 10);
    return Math.max(rttMs, beforeMs ?? 0) >= SHOWN_MS_MIN;
  }

  forget(node: string): void {
    this.#shownMs.delete(node);
  }
}
