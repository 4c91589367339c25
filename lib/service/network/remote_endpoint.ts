import type { CatalogInstance } from "../agent_api/mod.ts";
import type { Link } from "../../net/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Endpoint, TransportChoice } from "../../rpc/routing/mod.ts";
import type { OwnNode } from "./local_agent_client.ts";

/** Connects to instances on whatever node. */
export interface InstanceDialer {
  dial(known: CatalogInstance, transport: TransportChoice): Promise<Link>;
  schemaOf(known: CatalogInstance): Promise<Schema>;
  /** No further connection is made; those that exist live on. */
  close(): void;
}

/** An instance of another node as a place to call. */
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
 * Its ports: each process takes its own. A node that moves to other addresses takes its instances along. After a restart of this node's
 * router the instance counts as another one, so that callers leave their old connections.
 */
function placeOf({ endpoints, remappings }: CatalogInstance): string {
  const own = endpoints.filter((endpoint) => !endpoint.startsWith("relay:"));
  const ports = [...new Set(own.map((endpoint) => endpoint.replace(/:.*:/, ":")))].join();
  return remappings === undefined ? ports : `${ports} ${remappings}`;
}

/** Zones have names within their region. */
export function distanceOf({ nodeId, region, zone }: CatalogInstance, self: OwnNode): Endpoint["distance"] {
  if (nodeId === self.id) return 0;
  if (region !== self.region) return 3;
  return zone === self.zone ? 1 : 2;
}
