/**
 * How a process waits for what arrives in shared memory: it spins, polls once per turn of the event loop, or sleeps until
 * the doorbell rings.
 *
 * **Waiting** decides the latency. `Poller` looks after all connections of a process, and `SpinPolicy` decides for each
 * whether it is worth staying awake for. `CoreSharing` makes way for a peer on the same core, and leaves that core.
 * `docs/internals/decisions/0018-waiting-is-a-guess.md` has the options and their figures.
 */
export { Polled, Poller } from "./poller.ts";
