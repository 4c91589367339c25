import { adaptive } from "./adaptive.ts";
import { atRandom } from "./random.ts";
import { consistentHash } from "./consistent_hash.ts";
import { fastest } from "./fastest.ts";
import { geographic } from "./geographic.ts";
import { leastConnections } from "./least_connections.ts";
import { leastLoaded } from "./least_loaded.ts";
import { roundRobin } from "./round_robin.ts";
import type { StrategyKind } from "./strategy.ts";
import { weighted } from "./weighted.ts";

/** Every strategy, by its name in `cell.toml`. A new one is a file and a line here; `conformance.story.ts` then tries it. */
export const STRATEGIES = {
  "adaptive": adaptive,
  "round-robin": roundRobin,
  "random": atRandom,
  "weighted": weighted,
  "least-connections": leastConnections,
  "least-loaded": leastLoaded,
  "fastest": fastest,
  "geographic": geographic,
  "consistent-hash": consistentHash,
} as const satisfies { readonly [name: string]: StrategyKind };

/** The name of a strategy. */
export type StrategyName = keyof typeof STRATEGIES;

/** Finds a strategy by a loosely spelled name, such as "Round Robin", "round_robin" or "RoundRobin". */
export function strategyNamed(text: string): StrategyName | undefined {
  const letters = (name: string): string => name.toLowerCase().replaceAll(/[-_\s]/g, "");
  return (Object.keys(STRATEGIES) as StrategyName[]).find((name) => letters(name) === letters(text));
}
