/**
 * Converts instance endpoints for use from outside. The agent lists its own node's instances on loopback, and without a
 * relay.
 */
import type { CatalogInstance, Member } from "../../service/agent_api/mod.ts";
import { routesOf } from "../../service/network/mod.ts";

type Routes = ReturnType<typeof routesOf>;

/** The TLS endpoints at which another machine reaches an instance. `self` is this node. */
export function directEndpoints({ nodeId, endpoints }: CatalogInstance, self: Member | undefined): string[] {
  const direct = endpoints.filter((endpoint) => endpoint.startsWith("tls:"));
  if (nodeId !== self?.id) return direct;
  return routesOf(direct, "tls").map(({ port }) => `tls:${self.address.replace(/\d+$/, String(port))}`);
}

/** Returns the routes from this machine to the agent that relays to an instance. `self` is this node. */
export function agentRoutes({ nodeId, endpoints }: CatalogInstance, self: Member | undefined): Routes {
  const routes = routesOf(endpoints, "tls");
  if (nodeId !== self?.id) return routes.filter(({ transport }) => transport === "relay");
  // Dial this node's own agent at the instance's host, where the agent listens too. A machine behind a router may be
  // unable to reach its own public address.
  return routesOf([`relay:${self.address}`], "tls").map((route) => ({ ...route, host: routes[0]?.host ?? route.host }));
}
