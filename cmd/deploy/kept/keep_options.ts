import { UsageError } from "../../../lib/base/mod.ts";
import type { KeepRequest } from "../../../lib/service/agent_api/mod.ts";
import type { ClusterConfig } from "../../../lib/project/package/mod.ts";
import type { ReleaseOptions } from "../deploy_options.ts";

/**
 * The options of `cell deploy` that control how the cluster places a service's replicas, such as `--keep` and
 * `--where`.
 */
export type KeepOptions = ClusterConfig;

/** Throws UsageError for options that contradict `--keep`. */
export function assertKeepable({ keep, on, instances }: KeepOptions & ReleaseOptions): void {
  if (keep === undefined) return;
  if (on !== undefined) {
    throw new UsageError(
      `--keep lets the cluster choose the nodes, --on names one. To keep it there: --where node=${on}`,
    );
  }
  if (instances !== undefined) {
    throw new UsageError("--keep says how many run in the cluster: leave out --instances and --replicas");
  }
}

/**
 * Throws UsageError if `--where` or `--replace-after` is given. They apply only to a service that the cluster manages
 * (`--keep`).
 */
export function assertNoKeepOptions({ where, replaceAfterMs }: KeepOptions): void {
  const stray = where !== undefined ? "--where" : replaceAfterMs !== undefined ? "--replace-after" : undefined;
  if (stray !== undefined) throw new UsageError(`${stray} is for a service that the cluster keeps: add --keep COUNT`);
}

/**
 * Returns the requested replica count and placement. The command line overrides cell.toml, and a setting that neither
 * gives keeps its value.
 */
export function sizeOf(
  options: KeepOptions & ReleaseOptions,
  config: ClusterConfig = {},
  hasData = false,
): Pick<KeepRequest, "keep" | "replicas" | "spread" | "where" | "replaceAfterMs"> {
  if (options.instances === 0 && !hasData) {
    throw new UsageError(
      "--instances 0: a kept service has at least 1 replica. To run none for now: cell stop SERVICE",
    );
  }
  const replaceAfterMs = options.replaceAfterMs ?? config.replaceAfterMs;
  const size = {
    // `--instances` overrides the `keep` of cell.toml, except for "exactly-one". That value is still sent, so that the
    // agent can decide whether the instance count conflicts with it.
    keep: options.keep ?? (options.instances === undefined || config.keep === "exactly-one" ? config.keep : undefined),
    replicas: options.instances,
    spread: options.spread ?? config.spread,
    where: options.where ?? config.where,
    replaceAfterMs: replaceAfterMs === Infinity ? null : replaceAfterMs,
  };
  return Object.fromEntries(Object.entries(size).filter(([, value]) => value !== undefined));
}
