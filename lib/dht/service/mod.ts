/**
 * `DhtService` answers the methods that `../role_api.ts` declares, for the role and for the temporary node of a command.
 * `traced_lookup.ts` streams the steps of a lookup, and `network_stats.ts` adds up the counters of the machine's nodes.
 */
export { DhtService, noAnswer } from "./dht_service.ts";
