import { SECOND } from "../../base/mod.ts";
import { nodeFile, readNodeWeight } from "../../host/home/mod.ts";
import { type Canary, type InstanceAdvice, type RoutingOptions, usableRouting } from "../../rpc/routing/mod.ts";
import type { Schema } from "../../schema/mod.ts";

/** An instance reads its node's weight again after this time. */
const WEIGHT_KEPT_MS = 2 * SECOND;

/** What `[cell.routing]` of a service's cell.toml says. */
export interface ServiceRouting {
  /** For all its callers. */
  readonly own: RoutingOptions;
  /** `[cell.routing.NAME]`: for its own calls of other services, by their names. */
  readonly of: { readonly [service: string]: RoutingOptions };
  /** Whether it protects itself from overload. */
  readonly shed: boolean;
}

let routingOfOthers: ServiceRouting["of"] = {};

/** Says how this process calls other services from now on. */
export function setCallerRouting(routing: Pick<ServiceRouting, "of"> | undefined): void {
  routingOfOthers = routing?.of ?? {};
}

/** What `setCallerRouting` was told, for a new thread. */
export function callerRouting(): Pick<ServiceRouting, "of"> {
  return { of: routingOfOthers };
}

/** What this process says of its calls of a service. */
export function callerRoutingOf(service: string): RoutingOptions | undefined {
  return Object.hasOwn(routingOfOthers, service) ? routingOfOthers[service] : undefined;
}

/** The routing in a package's manifest, without what this version does not know. */
export function usableServiceRouting(stored: unknown): ServiceRouting {
  const { own, of, shed } = (stored ?? {}) as { [name: string]: unknown };
  const others = Object.entries(of ?? {}).map(([service, options]) => [service, usableRouting(options)] as const);
  return { own: usableRouting(own), of: Object.fromEntries(others), shed: shed !== false };
}

/** A warning for a key that no method can have, so that its calls would scatter; none for one that may be right. */
export function keyWarnings(routing: ServiceRouting | undefined, schema: Schema): string[] {
  const key = routing?.own.key;
  const names = key === undefined ? "" : JSON.stringify([schema.methods, schema.types]);
  const unknown = key?.split(".").find((word) => !/^\d+$/.test(word) && !names.includes(JSON.stringify(word)));
  return unknown === undefined
    ? []
    : [`[cell.routing] key = "${key}": no method has a parameter or field named ${unknown}`];
}

/** Makes what gives an instance's advice to its callers. A changed weight in node.toml counts without a restart. */
export function adviser(routing: ServiceRouting | undefined, canary: Canary | undefined): () => InstanceAdvice {
  let weight = 1;
  let readAt = -Infinity;
  return () => {
    if (performance.now() - readAt >= WEIGHT_KEPT_MS) {
      readAt = performance.now();
      weight = nodeWeight() ?? weight;
    }
    return { weight, ...(routing && { options: routing.own }), ...(canary !== undefined && { canary }) };
  };
}

function nodeWeight(): number | undefined {
  try {
    return readNodeWeight(nodeFile());
  } catch {
    // The agent and `cell doctor` say what is wrong with the file; the service goes on with the weight of before.
    return undefined;
  }
}
