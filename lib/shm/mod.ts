/**
 * Connections in shared memory between processes of one user on one machine. They are the fastest transport;
 * `docs/internals/benchmarks/shared-memory.md` has the figures.
 *
 *     memory/             the segment of a connection, its layout, and a server's memory budget
 *     ring/               the ring buffer: records, growth, memory order, crashes and hostile peers
 *     transport_upgrade/  the handshake that moves a connection from its socket into shared memory
 *     polling/            when a process spins, polls or sleeps
 *     link/               the `Link` over socket and rings; dialing and listening
 *
 * **A connection is upgraded while in use.** It starts on the service's Unix socket. After a few frames, client and
 * server agree to switch to shared memory: `transport_upgrade/` is that handshake, and
 * `link/transport_upgrade_driver.ts` carries it out. The protocol above (`lib/rpc`) sees the same `Link` throughout, a
 * `LocalLink`. The socket stays open as the doorbell that wakes a sleeping side, and to detect the peer's death. A
 * connection that cannot switch stays on its socket. `lib/host/sys` explains how two processes share memory without a
 * name that could be guessed or leaked; `link/segment_fd_mailbox.ts` passes the memory into a sandbox.
 *
 * **Turned down.**
 * - A futex or a lock in the memory: a process that dies while holding it blocks the other, and the runtime cannot wait
 *   on memory that it did not allocate.
 * - Records with a "ready" flag instead of `tail`: the consumer would read cache lines that are being written, and
 *   consumed records would have to be cleared.
 * - Mapping the ring twice in a row, so that no record has to wrap: it needs two mappings, and an ArrayBuffer whose
 *   halves alias each other without the runtime knowing.
 * - Rings large enough to hold a message of 1 MiB in one record: slower, because with pieces both sides can copy in
 *   parallel.
 *
 * **Invariants.** Frames arrive once and in order, also across the switch. A sleeping link has always requested the
 * doorbell. The poller does not run while all connections sleep. The memory is freed when the connection ends, however
 * either side died.
 */
export { dialLocal, listenLocal, type LocalTransport } from "./link/mod.ts";
export { RING_BYTES_MAX, Segment } from "./memory/mod.ts";
export { RECORDS_PER_POLL, RingConsumer, RingProducer } from "./ring/mod.ts";
