/**
 * A deterministic simulator for cores (state machines without I/O): virtual time, seeded randomness, machines with
 * their own clocks, and a network that loses, delays, duplicates and reorders packets. Thousands of seeds expose a core
 * to more failures than a year of production, and a seed reproduces each of them.
 *
 * **The parts.** `Timeline` holds the scheduled events in order. A step jumps to the next event, so an idle hour costs
 * nothing. `Random` and `seededRandom` make every random choice. `SimulatedMachine` runs one `Program` (a core with a
 * thin driver) with a clock that can have an offset and drift; it can stall, crash and restart. `SimulatedNetwork`
 * carries datagrams, and stream requests that arrive whole or fail; it can cut a link in one direction and partition
 * the machines. `forEachSeed` runs a test with many seeds.
 *
 * **Two kinds of stalls** find different bugs. A process that was starved of CPU fires its overdue timers before it
 * reads the queued messages, so its failure detector suspects every other node. If only its messages are delayed, as in
 * the experiment of the Lifeguard paper, its timers fire on time.
 *
 * **Invariants.** The same seed and the same calls give the same run, to the last packet: only the choice of fresh
 * seeds reads the real clock. Simultaneous events happen in the order in which they were scheduled. A machine that is
 * off neither sends nor receives, and messages in flight to it are lost. A program's timer is never early by the
 * program's own clock.
 *
 * **Turned down.**
 * - Faking the runtime's timers and sockets under the real drivers: the virtual clock would have to track every await,
 *   and runs would not be reproducible.
 * - Real processes with the kernel's traffic control: a few tests use them, but they run in real time, and a failure
 *   cannot be replayed.
 * - Property tests that shrink: a shrunken schedule of a thousand machines explains no more than a seed with its trace.
 *   `lib/schema`, whose inputs are small, uses them.
 */
export { Random } from "./random.ts";
export { chooseSeeds, forEachSeed, type SeedOptions } from "./for_each_seed.ts";
export { longTailedLatency, uniformLatency } from "./latency.ts";
export { SimulatedClock, type Skew } from "./simulated_clock.ts";
export { INBOX_MAX, type Program, SimulatedMachine, type StallKind } from "./simulated_machine.ts";
export { type LinkOptions, SimulatedNetwork } from "./simulated_network.ts";
export { Timeline } from "./virtual_timeline.ts";
