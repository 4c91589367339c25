/**
 * The connection pool of one service client. `Pool` lists the instances and assigns each call a connection, `Connector`
 * makes the connections, `EndpointSet` decides which are wanted, and each `PooledConnection` reports its calls to the
 * balancer.
 *
 * **Cost.** The first call connects to a single instance, so it is as fast as if there were only one. A client that
 * keeps calling lists the instances again after `SPREAD_AFTER_MS`, then every `REFRESH_MS`, and at the next call after
 * an instance has left. All of that happens in the background. An instance gets calls only after it has answered
 * `hello`. A client that makes no calls does nothing.
 *
 * **One species.** The balancer picks among the instances of one species, or schema version (`species_preference.ts`):
 * the one that the caller was compiled against, or else that of the newest release. If a method is incompatible with a
 * species, the client remembers that and uses the next best species. A release on trial additionally gets a fixed share
 * of the calls (`trial_releases.ts`). A call may also ask for certain releases (`release_picker.ts`).
 *
 * **Instances that may be dead.**
 * - An instance that the nodes' catalog no longer lists may have died unnoticed, and calls to it would wait for their
 *   deadlines. It is used only while there is no other.
 * - An instance on a machine that is suspected to be down is pinged if it has calls in flight, and disconnected after
 *   three seconds without an answer. While it answers, nothing changes, because most suspicions are false. Turned down:
 *   sending no calls to suspects, because one false suspicion would send all callers to another region.
 * - An instance that could not be reached is tried last for a while (`unreachable_instances.ts`).
 * - While one instance does not answer a dial, others are dialed in parallel (`staggered_dial.ts`).
 *
 * **Invariants.** A connection that has received a goaway is never picked. At most one connection to an instance is
 * being made at a time, and all callers that need it share it. Only `close` ends a connection that has calls in flight.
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
