import { orElse, SECOND } from "../../base/mod.ts";
import { nodeFile, readNodeWeight } from "../../host/home/mod.ts";
import { type InstanceAdvice, type RoutingOptions, usableRouting } from "../../rpc/routing/mod.ts";
import type { Schema } from "../../schema/mod.ts";

/** How long an instance caches its node's load-balancing weight from node.toml. */
const WEIGHT_KEPT_MS = 2 * SECOND;

/** The `[cell.routing]` settings of a service's cell.toml. */
export interface ServiceRouting {
  /** The routing options for all callers of this service. */
  readonly own: RoutingOptions;
  /** `[cell.routing.NAME]`: for its own calls of other services, by their names. */
  readonly of: { readonly [service: string]: RoutingOptions };
  /** Whether the service sheds load when it is overloaded. */
  readonly shed: boolean;
}

let routingOfOthers: ServiceRouting["of"] = {};

/** Sets the routing options for this process's calls to other services. */
export function setCallerRouting(routing: Pick<ServiceRouting, "of"> | undefined): void {
  routingOfOthers = routing?.of ?? {};
}

/** Returns the options from `setCallerRouting`, to pass to a new thread. */
export function callerRouting(): Pick<ServiceRouting, "of"> {
  return { of: routingOfOthers };
}

/** Returns this process's routing options for its calls to `service`. */
export function callerRoutingOf(service: string): RoutingOptions | undefined {
  return Object.hasOwn(routingOfOthers, service) ? routingOfOthers[service] : undefined;
}

/** Parses the routing in a package's manifest, ignoring options that this version does not know. */
export function usableServiceRouting(stored: unknown): ServiceRouting {
  const { own, of, shed } = (stored ?? {}) as { [name: string]: unknown };
  const others = Object.entries(of ?? {}).map(([service, options]) => [service, usableRouting(options)] as const);
  return { own: usableRouting(own), of: Object.fromEntries(others), shed: shed !== false };
}

/** Returns a warning if the routing key matches no parameter or field, so that calls would not be grouped. */
export function keyWarnings(routing: ServiceRouting | undefined, schema: Schema): string[] {
  const key = routing?.own.key;
  const names = key === undefined ? "" : JSON.stringify([schema.methods, schema.types]);
  const unknown = key?.split(".").find((word) => !/^\d+$/.test(word) && !names.includes(JSON.stringify(word)));
  return unknown === undefined
    ? []
    : [`[cell.routing] key = "${key}": no method has a parameter or field named ${unknown}`];
}

/**
 * Returns a function that gives an instance's routing advice for its callers. A changed weight in node.toml applies
 * without a restart.
 */
export function adviser(
  routing: ServiceRouting | undefined,
  { canary, site, drainTimeoutMs }: Pick<InstanceAdvice, "canary" | "site" | "drainTimeoutMs">,
): () => InstanceAdvice {
  let weight = 1;
  let readAt = -Infinity;
  return () => {
    if (performance.now() - readAt >= WEIGHT_KEPT_MS) {
      readAt = performance.now();
      weight = nodeWeight() ?? weight;
    }
    return {
      weight,
      ...(routing && { options: routing.own }),
      ...(canary && { canary }),
      ...(site && { site }),
      ...(drainTimeoutMs !== undefined && { drainTimeoutMs }),
    };
  };
}

function nodeWeight(): number | undefined {
  // If the file is broken, keep the previous weight. The agent and `cell doctor` report it.
  return orElse(() => readNodeWeight(nodeFile()), undefined);
}
