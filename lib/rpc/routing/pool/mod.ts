/**
 * The connections of one client of a service. `Pool` lists the instances and gives each call a connection, `Connector` makes
 * the connections, `EndpointSet` decides which are wanted, and each `PooledConnection` tells the balancer of its calls.
 *
 * **Cost.** The first call connects to one instance, and is as fast as with one instance. A client that goes on calling
 * lists the instances again after `SPREAD_AFTER_MS`, then every `REFRESH_MS`, and at the next call after an instance
 * left. All of that happens beside the calls. An instance gets calls only when it has said who it is. A client that makes
 * no calls does nothing.
 *
 * **One species.** The balancer picks among the instances of one species (`species_preference.ts`): the species that
 * the caller was compiled against, else that of the newest release. When a method does not fit a species, the client
 * does not try it there again, and takes the next best species. A release on trial gets a fixed share beside that
 * (`trial_releases.ts`).
 *
 * **Instances in doubt.**
 * - An instance that the nodes' catalog no longer lists may have died unheard, and calls to it would wait for their
 *   deadlines. It is used only while there is no other.
 * - An instance whose machine answers nobody at the moment (a suspect) is pinged when calls wait for it, and given up
 *   three seconds later. While it answers, nothing changes, because most suspects are well. Turned down: no calls for
 *   suspects, because one false suspicion would send everybody to another region.
 * - An instance that could not be reached is tried last for a while (`unreachable_instances.ts`).
 * - While one instance is silent during connecting, others are tried as well (`staggered_dial.ts`).
 *
 * **Invariants.** A connection that has heard a goaway is never picked. At most one connection to an instance is made
 * at a time, and all callers that need it share it. Only `close` ends a connection that has calls in flight.
 */
export { CoarseClock } from "./coarse_clock.ts";
export { PooledConnection } from "./connection.ts";
export { DIAL_STAGGER_MS, DIALS_MAX } from "./connector.ts";
export { dialStaggered } from "./staggered_dial.ts";
export { DOUBT_MS } from "./endpoint_set.ts";
export { DEADLINE_CHECK_MS } from "./method_latency.ts";
export { type Need, Pool } from "./pool.ts";
export { speciesInOrder, speciesToReach } from "./species_preference.ts";
export type { RouteCounters } from "./traffic_stats.ts";
export { nodeOf } from "./trial_releases.ts";
