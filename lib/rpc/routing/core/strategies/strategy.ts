import type { TrackedInstance } from "../tracked_instance.ts";

/**
 * A load-balancing strategy, with one caller's state. It need not check health, because it is given only eligible
 * instances.
 */
export interface Strategy<T extends TrackedInstance> {
  /**
   * Picks one of at least two candidates. It must not allocate while `candidates` is the same array as before.
   * `keyHash` is the hash of the call's key.
   */
  pick(candidates: readonly T[], nowMs: number, keyHash: number): T;
}

/** The properties and the factory of a strategy that `cell.toml` can name. */
export interface StrategyKind {
  /**
   * The instances that a caller connects to. "nearest": a subset of the nearest ones, and of farther ones while those
   * lack headroom. "subset": a subset of all. "owners": the instance that owns a call's key, whichever that is.
   */
  readonly scope: "nearest" | "subset" | "owners";
  /**
   * Set if the strategy ignores load. Each caller connects to a subset of the instances, and such a strategy cannot
   * relieve an instance that is in more subsets than the others.
   */
  readonly isBlind?: true;
  /**
   * Set if the strategy could skip an instance forever. The balancer then sends that instance an occasional trial call.
   */
  readonly learnsByTrial?: true;
  /** Set if the strategy also wants farther instances when the near ones have headroom but are slow. */
  readonly seeksFaster?: true;
  /** Set if the strategy uses CPU and memory figures. Only pings deliver those, so busy instances are pinged too. */
  readonly needsUsage?: true;
  /** `random` gives numbers from 0 to below 1. */
  create<T extends TrackedInstance>(random: () => number): Strategy<T>;
}
