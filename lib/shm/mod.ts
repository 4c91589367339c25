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
 * **A connection moves while it is used.** It begins on the service's Unix socket. After a few frames client and server
 * agree to move it: `transport_upgrade/` is that conversation, `link/transport_upgrade_driver.ts` carries it out. The
 * protocol above (`lib/rpc`) sees one `Link` all the time, `LocalLink`. The socket stays as the doorbell that wakes a
 * sleeping side, and as the kernel's word that the peer is gone. A connection that cannot move stays on its socket.
 * `lib/host/sys` says how two processes share memory without a name that could be guessed or left behind;
 * `link/segment_fd_mailbox.ts` gets it into a sandbox.
 *
 * **Turned down.**
 * - A futex or a lock in the memory: a process that dies with it blocks the other, and the runtime cannot wait on
 *   memory that it has not made.
 * - Records with a "ready" flag instead of `tail`: the consumer would read lines that are being written, and a ring
 *   must be cleared behind it.
 * - The same memory mapped twice in a row, so that no record meets the end: two mappings, and an ArrayBuffer over both
 *   of which one half changes behind the other's back.
 * - Rings large enough for a message of 1 MiB in place: slower, because pieces overlap the two sides' copying and one
 *   large record does not.
 *
 * **Invariants.** Frames arrive once and in order, across the move too. A link that sleeps has asked for the doorbell.
 * Nothing of the poller runs while all connections sleep. The memory is given back when the connection is gone, however
 * either side died.
 */
export { dialLocal, listenLocal, type LocalTransport } from "./link/mod.ts";
export { RING_BYTES_MAX, Segment, SHARED_BYTES_MAX } from "./memory/mod.ts";
export { RECORDS_PER_POLL, RingConsumer, RingProducer } from "./ring/mod.ts";
