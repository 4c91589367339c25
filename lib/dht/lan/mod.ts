/**
 * `dht --lan`: nodes on one network find each other without an address (`lan_neighbours.ts`). Finding grants no trust. Any
 * neighbour could lead a node into the public DHT, so the core admits only the addresses of `own_subnets.ts`.
 */
export { LanNeighbours } from "./lan_neighbours.ts";
export { OwnSubnets } from "./own_subnets.ts";
