import type { CatalogInstance } from "../agent_api/mod.ts";
import type { Link } from "../../net/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Endpoint, TransportChoice } from "../../rpc/routing/mod.ts";
import type { OwnNode } from "./local_agent_client.ts";

/** Connects to instances on any node. */
export interface InstanceDialer {
  dial(known: CatalogInstance, transport: TransportChoice): Promise<Link>;
  schemaOf(known: CatalogInstance): Promise<Schema>;
  /** Stops making connections. Existing ones stay open. */
  close(): void;
}

/** Returns the `Endpoint` for an instance on another node. */
export function remoteEndpoint(known: CatalogInstance, self: OwnNode, dialer: InstanceDialer): Endpoint {
  return {
    id: `${known.nodeId}/${known.instance}`,
    name: `${known.node}/${known.instance}`,
    species: known.species,
    release: known.release ?? undefined,
    distance: distanceOf(known, self),
    rttMs: known.rttMs,
    fasterTransport: known.isTlsFaster ? "tls" : "quic",
    health: known.health,
    load: known.load,
    place: placeOf(known),
    isSilent: known.isSilent === true,
    dial: (transport) => dialer.dial(known, transport),
    schema: () => dialer.schemaOf(known),
  };
}

/**
 * Identifies an instance's process by its ports, which stay the same when its node changes addresses. A restart of this
 * node's router changes the result, so that callers drop their old connections.
 */
function placeOf({ endpoints, remappings }: CatalogInstance): string {
  const own = endpoints.filter((endpoint) => !endpoint.startsWith("relay:"));
  const ports = [...new Set(own.map((endpoint) => endpoint.replace(/:.*:/, ":")))].join();
  return remappings === undefined ? ports : `${ports} ${remappings}`;
}

/**
 * Returns 0 for this node, 1 for its zone, 2 for its region, and 3 otherwise. Zone names are unique only within a
 * region.
 */
export function distanceOf({ nodeId, region, zone }: CatalogInstance, self: OwnNode): Endpoint["distance"] {
  if (nodeId === self.id) return 0;
  if (region !== self.region) return 3;
  return zone === self.zone ? 1 : 2;
}
