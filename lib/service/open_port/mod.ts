/**
 * The clients of the port that a machine has in the open network. `lib/open` has the servers.
 *
 * A client pins the machine's key, and names an offer, the seed or the relay (`port_schemas.ts`). A machine that nobody can
 * dial is the guest of a relay, and has the address `HOST:PORT/GUEST`. `dial_port.ts` runs the same TLS to it, inside the
 * streaming call that relays between the nodes of a cluster. `port_status.ts` tells other processes about the own port.
 */
export { dialPort, guestsAt, isRelayed, networkOfHost, portClient } from "./dial_port.ts";
export { type Arrival, guestsKeyOf, RELAY, RELAY_SCHEMA, relaysKeyOf, SEED, SEED_SCHEMA } from "./port_schemas.ts";
export { type PortStatus, type Reach, readPortStatus } from "./port_status.ts";
