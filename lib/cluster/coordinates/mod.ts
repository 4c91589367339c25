/**
 * This node's coordinate among the others: the driver of `lib/vivaldi` in the agent.
 *
 * **Samples** come from traffic that flows anyway. Each answer to a gossip ping carries the answering node's coordinate of
 * that moment. Calls between agents and QUIC's own estimate add round trips, which go with the published coordinate.
 * `extra_pings.ts` adds pings for the first seconds, and for near peers in a large cluster. A round trip without a
 * coordinate moves nothing, but callers are told it.
 *
 * **Published coordinates** are signed statements (`signed_coordinate.ts`) that travel as broadcasts. A node passes on only a
 * valid one that is newer than its own copy (`coordinate_table.ts`). All nodes together broadcast at most four a second.
 *
 * **Repair.** An answer to a ping also names the version of the node's statement. A node that has an older one asks that node
 * for all its statements. So a new node, a restarted one and the halves of a healed partition catch up, and a cluster at
 * rest sends nothing. Older versions send no sample, and so are never asked.
 *
 * **Clocks.** Round trips are timed by the steady clock. A version is the time of day, or one above the last version. A node
 * whose clock went back finds its higher version among the statements of others, and goes above it.
 *
 * `docs/internals/decisions/0050-coordinates-travel-beside-the-record.md` has the alternatives.
 */
export { CoordinateManager, NO_COORDINATES } from "./coordinate_manager.ts";
export { measureRtt } from "./measure_rtt.ts";
