/**
 * How a process waits for data in shared memory: it spins, polls once per event-loop tick, or sleeps until the peer
 * wakes it through the socket (the doorbell).
 *
 * **The way of waiting** determines the latency. `Poller` polls all connections of a process, and `SpinPolicy` decides
 * for each whether polling is worthwhile. `CoreSharing` yields to a peer on the same core, and migrates away from that
 * core. `docs/internals/decisions/0018-spinning-is-limited-by-credit.md` has the alternatives.
 */
export { Polled, Poller } from "./poller.ts";
