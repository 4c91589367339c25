import type { Link } from "../../net/mod.ts";
import { DIAL_STAGGER_MS, DIALS_MAX, dialStaggered, type Endpoint, speciesInOrder } from "../../rpc/routing/mod.ts";

/** A connection, and the instance at its other end. */
export interface DialedInstance {
  readonly endpoint: Endpoint;
  readonly link: Link;
}

/**
 * Sorts instances in dialing order: by species (`species`, then the newest release's), then healthy before unhealthy or
 * silent, then by distance. Ties are shuffled to spread clients.
 */
export function bestFirst(endpoints: readonly Endpoint[], species: string | undefined): Endpoint[] {
  const order = speciesInOrder(endpoints, species);
  const isUnwell = ({ isSilent, health = "up" }: Endpoint): number => Number(isSilent === true || health !== "up");
  return endpoints
    .map((endpoint) => ({ endpoint, lot: Math.random() }))
    .sort(({ endpoint: a, lot: lotA }, { endpoint: b, lot: lotB }) =>
      order.indexOf(a.species) - order.indexOf(b.species) || isUnwell(a) - isUnwell(b) || a.distance - b.distance ||
      lotA - lotB
    )
    .map(({ endpoint }) => endpoint);
}

/**
 * Connects to the best instance that answers quickly. `endpoints` must not be empty. Throws the best one's error if all
 * fail.
 */
export function dialBest(endpoints: readonly Endpoint[], species: string | undefined): Promise<DialedInstance> {
  let isDecided = false;
  const dial = async (endpoint: Endpoint): Promise<DialedInstance> => {
    // Use a Unix socket for a local instance: the client already uses a socket, so shared memory would gain nothing.
    const link = await endpoint.dial(endpoint.distance === 0 ? "uds" : "auto");
    if (isDecided) link.destroy();
    isDecided = true;
    return { endpoint, link };
  };
  return dialStaggered(bestFirst(endpoints, species).slice(0, DIALS_MAX), dial, DIAL_STAGGER_MS);
}
