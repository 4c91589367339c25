/**
 * Network coordinates: each node has a point whose distance to another node's point predicts their round trip. A few
 * samples a node replace the measurement of every pair. No I/O, no clock, no chance of its own: `lib/cluster/coordinates`
 * drives it in the agent, `testing/simulated_swarm.ts` in a simulation.
 *
 * **Sources.** "Dabek" is Dabek et al., "Vivaldi: a decentralized network coordinate system", SIGCOMM 2004. "Ledlie" is
 * Ledlie et al., "Network coordinates in the wild", NSDI 2007. The defences follow Seibert et al., "Newton: securing
 * virtual coordinates by enforcing physical laws", 2014. `testing/serf_reference_node.ts` is hashicorp/serf, for comparisons.
 *
 * **A sample** (`Vivaldi.observe`):
 * 1. An invalid coordinate or round trip is counted and changes nothing.
 * 2. The lowest of the peer's last round trips removes the delay of queues (`sampled_peer.ts`).
 * 3. The node moves. In Dabek's rule only the last sample pulls, so the node never comes to rest.
 *    Here the springs to the last 32 peers pull together (`spring_relaxation.ts`).
 * 4. Gravity pulls a little toward the origin, so that the whole does not drift away.
 * 5. The published coordinate follows only if it is off by a good part of the usual error.
 *
 * **Near and far.** Random peers are mostly far, and cannot tell a node who is next to it. So a third of the samples goes to
 * near peers (`nearPeerAmong`), and a remembered measurement wins over a distance (`estimateMs`).
 *
 * **Three laws** weaken the springs of liars. None rejects a sample: after a change of routes, honest peers break them too.
 * - Sum of forces: honest nodes are near their equilibrium, and their centre stays at the origin. A peer that moves much
 *   more than the others (oscillation) or claims a place far outside (inflation) pulls less.
 * - Symmetry: both ends of a spring feel the same strain. A peer that claims a lower error than this node's gains nothing.
 * - Bound on unexplained force: beyond four times the median strain, a spring's force falls (deflation, slow drift). The
 *   median follows the majority, so a real change is believed once most springs show it.
 *
 * **Delays.** A peer can delay an answer, and never hasten it. So a long round trip buys no trust under these laws, and
 * the spring to a near peer keeps some of its force under any strain.
 *
 * **Invariants.** A node's coordinates are always valid. Memory is bounded by `PEERS_MAX` and `SPRINGS_MAX`. One seed gives one
 * run. `docs/internals/decisions/0049-all-springs-pull-together.md` has the alternatives.
 */
export {
  type Coordinate,
  DIMENSIONS,
  distanceMs,
  errorBetween,
  flawOf,
  movementMs,
  VALID_COORDINATE,
} from "./coordinate.ts";
export { decodeCoordinate, encodeCoordinate } from "./coordinate_codec.ts";
export { nearestOf } from "./lowest_cost_items.ts";
export { pcaProjection } from "./pca_projection.ts";
export { SPRINGS_MAX } from "./springs.ts";
export { SAMPLES_PER_NEAR, Vivaldi } from "./vivaldi.ts";
