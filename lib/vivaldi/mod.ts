/**
 * Network coordinates: each node has a point whose distance to another node's point predicts their round trip. A few
 * samples per node replace measuring every pair. The module has no I/O, clock or randomness of its own:
 * `lib/cluster/coordinates` drives it in the agent, and `testing/simulated_swarm.ts` in a simulation.
 *
 * **Sources.** "Dabek" is Dabek et al., "Vivaldi: a decentralized network coordinate system", SIGCOMM 2004. "Ledlie" is
 * Ledlie et al., "Network coordinates in the wild", NSDI 2007. The defences follow Seibert et al., "Newton: securing
 * virtual coordinates by enforcing physical laws", 2014. `testing/serf_reference_node.ts` is hashicorp/serf, for
 * comparisons.
 *
 * **Processing a sample** (`Vivaldi.observe`):
 * 1. An invalid coordinate or round trip is counted and ignored.
 * 2. The minimum of the peer's last round trips is used, which removes queueing delay (`sampled_peer.ts`).
 * 3. The node moves. Each sample is modelled as a spring whose rest length is the round trip. In Dabek's rule only the
 *    last sample pulls, so the node never comes to rest. Here the springs to the last 32 peers pull together
 *    (`spring_relaxation.ts`).
 * 4. Gravity pulls slightly toward the origin, so that the coordinate system does not drift.
 * 5. The published coordinate is updated only if it is off by a significant fraction of the usual error.
 *
 * **Near and far.** Random peers are mostly far away, so they do not reveal which nodes are close. A third of the
 * samples therefore go to near peers (`nearPeerAmong`), and a remembered measurement is preferred to a computed
 * distance (`estimateMs`).
 *
 * **Three defences** weaken the springs of lying peers. None rejects a sample, because honest peers look the same after
 * a change of routes.
 * - Sum of forces: honest nodes are near their equilibrium, and their centre stays at the origin. A peer that moves
 *   much more than the others (oscillation) or claims a position far outside (inflation) pulls less.
 * - Symmetry: both ends of a spring feel the same strain. A peer that claims a lower error than this node's gains
 *   nothing.
 * - Bound on unexplained force: beyond four times the median strain, a spring's force falls (deflation, slow drift).
 *   The median follows the majority, so a real change takes effect once most springs show it.
 *
 * **Delays.** A peer can delay an answer, but never speed it up. So a long round trip earns no extra trust under these
 * defences, and the spring to a near peer keeps some of its force under any strain.
 *
 * **Invariants.** A node's coordinates are always valid. Memory is bounded by `PEERS_MAX` and `SPRINGS_MAX`. The same
 * random seed gives the same run. Turned down: smaller steps, which settle more slowly; landmarks, whose loss or lie
 * moves every node; and matrix factorisation, whose result is no distance against which a peer can be checked.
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
