import type { Hello } from "../call_conventions/mod.ts";
import type { SelfReport } from "./core/mod.ts";
import { type RoutingOptions, usableRouting } from "./routing_options.ts";

/** What an instance tells its callers in `hello`, beside what every server says there. */
export interface InstanceAdvice {
  /** `[cell.routing]` of its cell.toml. */
  readonly options?: RoutingOptions | undefined;
  /** `[node] weight` of its node.toml. */
  readonly weight?: unknown;
  readonly canary?: Canary | undefined;
}

/** A release that gets only a share of the calls, while one of the releases that it replaces runs on its node. */
export interface Canary {
  /** Above 0 and at most 1. */
  readonly share: number;
  readonly replaces: readonly number[];
  /**
   * Of a kept service: the species of the release that it replaces. Callers of that species give it the share at any distance.
   * It counts in place of `replaces`, because a node's own numbers differ from the cluster's.
   */
  readonly species?: string | undefined;
}

/** The advice in a hello. An instance may be of another version, or lie: what cannot be is left out. */
export function adviceIn(hello: Hello): InstanceAdvice & SelfReport {
  const { options, canary, weight, uptimeMs, cpu, memory } = (hello?.routing ?? {}) as { [name: string]: unknown };
  const { share, replaces, species } = (canary ?? {}) as { [name in keyof Canary]?: unknown };
  const isCanary = typeof share === "number" && share > 0 && share <= 1 && Array.isArray(replaces);
  return {
    options: usableRouting(options),
    canary: isCanary ? { share, replaces, ...typeof species === "string" && { species } } : undefined,
    weight,
    uptimeMs,
    cpu,
    memory,
  };
}
