import type { TrackedInstance } from "../tracked_instance.ts";

/** One caller's way of choosing an instance. Health is not its business: it is given only instances that may get calls. */
export interface Strategy<T extends TrackedInstance> {
  /**
   * One of at least two candidates. Allocates nothing while `candidates` is the same array as before. `keyHash` stands for
   * the call's key.
   */
  pick(candidates: readonly T[], nowMs: number, keyHash: number): T;
}

/** A strategy by its name in `cell.toml`. */
export interface StrategyKind {
  /**
   * Which instances a caller connects to. "nearest": a subset of the nearest ones, and of farther ones while those lack
   * headroom. "subset": a subset of all. "owners": the instance that owns a call's key, whichever that is.
   */
  readonly scope: "nearest" | "subset" | "owners";
  /** It does not look at load, so it cannot make up for subsets that cover some instances more often than others. */
  readonly isBlind?: true;
  /** It may pass an instance over for good. Such an instance gets a call now and then, to show that it has recovered. */
  readonly learnsByTrial?: true;
  /** It also wants farther instances where the near ones have headroom but are slow. */
  readonly seeksFaster?: true;
  /** It reads CPU and memory, which only pings bring. So busy instances are pinged, too. */
  readonly needsUsage?: true;
  /** `random` gives numbers from 0 to below 1. */
  create<T extends TrackedInstance>(random: () => number): Strategy<T>;
}
