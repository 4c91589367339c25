/**
 * Maintains this node's network coordinate, from which round-trip times are estimated: the agent's driver of
 * `lib/vivaldi`.
 *
 * **Samples** come from existing traffic. Each answer to a gossip ping carries the answering node's current coordinate.
 * Calls between agents and QUIC's own estimate supply more round-trip times, which are paired with the peer's published
 * coordinate. `extra_pings.ts` adds pings in the first seconds, and to near peers in a large cluster. A round trip to a
 * node without a coordinate does not move this node's coordinate, but is still reported to callers.
 *
 * **Published coordinates** are signed statements (`signed_coordinate.ts`) that gossip broadcasts. A node forwards a
 * statement only if it is valid and newer than the node's own copy (`coordinate_table.ts`). The whole cluster
 * broadcasts at most four statements a second, and a tenth of that once a hundred nodes have published their first.
 *
 * **Repair.** An answer to a ping also carries the version of the answering node's statement. If the receiver's copy is
 * older, it fetches all statements from that node. This lets a new node, a restarted node and the halves of a healed
 * partition catch up, while a stable cluster sends nothing. Older releases send no sample, so no node fetches from
 * them.
 *
 * **Clocks.** Round trips are timed by the monotonic clock. A version is the wall-clock time, or the last version plus
 * one. A node whose clock went back learns its earlier, higher version from other nodes, and continues above it.
 *
 * Turned down: the coordinate in the node's record, where every move would raise its incarnation; and only in the
 * answers to pings, as in Serf, where it arrives once in 17 minutes among 1,000 nodes.
 */
export { CoordinateManager, NO_COORDINATES } from "./coordinate_manager.ts";
export { measureRtt } from "./measure_rtt.ts";
