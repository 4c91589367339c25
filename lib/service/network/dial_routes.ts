import { MINUTE, PORT_MAX } from "../../base/mod.ts";
import type { DialCandidate } from "../../net/mod.ts";

/** One route to an instance: directly, through the agent of its node, or through that of another node. */
export type Route = DialCandidate;

/** How long the transport that worked for a node is tried first. Then the preferred ones are tried again. */
export const REMEMBERED_MS = 10 * MINUTE;
/**
 * How long a relay that reached a node is tried first. It is shorter than `REMEMBERED_MS`, because a relay may beat the
 * direct routes only because a machine was briefly busy.
 */
export const RELAY_REMEMBERED_MS = 1 * MINUTE;
/** The maximum number of nodes remembered. Beyond it the cache is cleared. */
export const REMEMBERED_NODES_MAX = 1_024;

const ROUTE =
  /^(quic|tls|relay):(?:\[([0-9a-fA-F:.%]{2,64})\]|([0-9A-Za-z.-]{1,253})):([1-9][0-9]{0,4})(?:\/([0-9a-f]{32}))?$/;

/** Reads "quic:192.0.2.7:41641", "tls:[2001:db8::1]:41641" or "relay:192.0.2.7:9043/NODE"; undefined for anything else. */
export function parseRoute(text: string): Route | undefined {
  const [, transport, address, name, digits, through] = ROUTE.exec(text) ?? [];
  const port = Number(digits);
  if (transport === undefined || port > PORT_MAX) return undefined;
  const route = { transport: transport as Route["transport"], host: address ?? name!, port };
  if (through === undefined) return route;
  return transport === "relay" ? { ...route, through } : undefined;
}

/** Parses an instance's endpoints, and returns the routes that `choice` allows, in their original order. */
export function routesOf(endpoints: readonly string[], choice: "auto" | "quic" | "tls"): Route[] {
  const isAllowed = ({ transport }: Route): boolean =>
    choice === "auto" || (choice === "quic" ? transport === "quic" : transport !== "quic");
  return endpoints.flatMap((text) => parseRoute(text) ?? []).filter(isAllowed);
}

/** Remembers which transport worked for each node. If UDP is blocked, it is blocked for all of the node's instances. */
export class RememberedRoutes {
  readonly #known = new Map<string, { readonly transport: Route["transport"]; readonly untilMs: number }>();

  note(node: string, { transport }: Route): void {
    const known = this.#known.get(node);
    if (known?.transport === transport && performance.now() < known.untilMs) return;
    if (this.#known.size >= REMEMBERED_NODES_MAX) this.#known.clear();
    const rememberedMs = transport === "relay" ? RELAY_REMEMBERED_MS : REMEMBERED_MS;
    this.#known.set(node, { transport, untilMs: performance.now() + rememberedMs });
  }

  /** Returns `routes` with those of the remembered transport first. */
  inOrder(node: string, routes: readonly Route[]): Route[] {
    const known = this.#known.get(node);
    if (known === undefined || performance.now() >= known.untilMs) return [...routes];
    const worked = ({ transport }: Route): boolean => transport === known.transport;
    return [...routes.filter(worked), ...routes.filter((route) => !worked(route))];
  }
}
