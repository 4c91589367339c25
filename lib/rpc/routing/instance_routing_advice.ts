import type { Hello } from "../call_conventions/mod.ts";
import type { SelfReport } from "./core/mod.ts";
import { type RoutingOptions, usableRouting } from "./routing_options.ts";

/** The routing hints that an instance sends to its callers in `hello`. */
export interface InstanceAdvice {
  /** The `[cell.routing]` options from the service's cell.toml. */
  readonly options?: RoutingOptions | undefined;
  /** The `[node] weight` from the node.toml of the instance's node. */
  readonly weight?: unknown;
  readonly canary?: Canary | undefined;
  /** The service's `drain_timeout`, for a gateway that stops. Absent with the default. */
  readonly drainTimeoutMs?: unknown;
  readonly site?: SiteAdvice | undefined;
}

/** The hints of a deployed service with `[cell.http]` for the gateway. */
export interface SiteAdvice {
  /** Identifies the release on all nodes, whose own release numbers differ. It appears in a cookie. */
  readonly tag: string;
  /** Whether the instance serves static files, and with them the hashed assets of its node's other releases. */
  readonly hasStaticFiles: boolean;
  /** Whether a visitor should stay with one instance. */
  readonly isSticky?: true;
  /** Whether the instance can check a visitor's password. */
  readonly hasPassword?: true;
}

/** A release that gets only a share of the calls, while one of the releases that it replaces runs on its node. */
export interface Canary {
  /** The fraction of the calls that the canary gets: above 0 and at most 1. */
  readonly share: number;
  readonly replaces: readonly number[];
  /**
   * Set if the cluster places the service: the schema fingerprint (species) of the release that the canary replaces.
   * Callers of that schema send the canary its share, however far away it is. It overrides `replaces`, because a node's
   * release numbers differ from the cluster's.
   */
  readonly species?: string | undefined;
}

/**
 * Extracts the routing hints from a hello. They are untrusted or may come from another version, so invalid values are
 * omitted.
 */
export function adviceIn(hello: Hello): InstanceAdvice & SelfReport {
  const { options, canary, site, weight, uptimeMs, cpu, memory, program } = (hello?.routing ?? {}) as {
    [name: string]: unknown;
  };
  const { share, replaces, species } = (canary ?? {}) as { [name in keyof Canary]?: unknown };
  const isCanary = typeof share === "number" && share > 0 && share <= 1 && Array.isArray(replaces);
  const { tag, hasStaticFiles, isSticky, hasPassword } = (site ?? {}) as { [name in keyof SiteAdvice]?: unknown };
  const isSite = typeof tag === "string" && /^\w{1,32}$/.test(tag);
  const flags: Partial<SiteAdvice> = {
    ...isSticky === true && { isSticky },
    ...hasPassword === true && { hasPassword },
  };
  return {
    options: usableRouting(options),
    canary: isCanary ? { share, replaces, ...typeof species === "string" && { species } } : undefined,
    site: isSite ? { tag, hasStaticFiles: hasStaticFiles === true, ...flags } : undefined,
    weight,
    isInMaintenance: Object(program).maintenanceMs !== undefined,
    uptimeMs,
    cpu,
    memory,
  };
}
