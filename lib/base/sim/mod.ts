/**
 * A simulated world for cores without I/O: virtual time, seeded randomness, machines with their own clocks, and a network
 * that loses, delays, doubles and reorders. A core that has passed thousands of seeds here has met more failures than a
 * year of production shows, and a seed brings any of them back.
 *
 * **The parts.** `Timeline` holds the planned events in order. A step jumps to the next one, so an hour without events
 * costs nothing. `Random` and `seededRandom` make every choice. `SimulatedMachine` runs one `Program` (a core with a
 * thin driver) by a clock that can be offset and drift; it stalls, crashes and restarts. `SimulatedNetwork` carries
 * datagrams, and requests over streams that arrive whole or fail; it cuts links in one direction and parts groups of
 * machines. `forEachSeed` is how a test tries seeds.
 *
 * **Two kinds of stalls** find different bugs. A process without a processor fires its overdue timers before it reads
 * the messages that came meanwhile: at that moment a failure detector accuses every other node. A process whose
 * messages alone are late, as in the experiment of the Lifeguard paper, has its timers on time.
 *
 * **Invariants.** One seed and the same calls give the same run, to the last packet: only the choice of fresh seeds
 * asks the time. Events of one moment happen in the order in which they were planned. A machine that is off neither
 * hears nor speaks, and messages on their way to it are lost. A program's timer is never early by the program's own
 * clock.
 *
 * **Turned down.**
 * - Faking the runtime's timers and sockets under the real drivers: a virtual clock under promises has to count every
 *   await, and a run is no longer the same twice.
 * - Real processes with traffic control of the kernel: a few tests use them, but an hour takes an hour, and a failure
 *   cannot be brought back.
 * - Property tests that shrink: a shrunken schedule of a thousand machines explains no more than a seed with its trace.
 *   `lib/schema`, whose inputs are small, uses them.
 */
export { Random } from "./random.ts";
export { chooseSeeds, forEachSeed, type SeedEnvironment, type SeedOptions } from "./for_each_seed.ts";
export { type Latency, longTailedLatency, uniformLatency } from "./latency.ts";
export { SimulatedClock, type Skew } from "./simulated_clock.ts";
export { INBOX_MAX, type Program, SimulatedMachine, type StallKind } from "./simulated_machine.ts";
export { type LinkOptions, SimulatedNetwork, type Traffic } from "./simulated_network.ts";
export { Timeline } from "./virtual_timeline.ts";
