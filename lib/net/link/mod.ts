/**
 * The code that all transports share. `link.ts` is the interface, and `stream_link.ts` implements it over any byte
 * stream. `stall_watch.ts` disconnects a peer that makes no progress, and `staggered_dial.ts` tries several addresses
 * and keeps the first that connects.
 *
 * **Sending.** Frames are encoded in place, into the link's buffer. The first commit of an event-loop tick schedules
 * one flush in a microtask, so all frames of the tick are sent in one system call. Above FLUSH_BYTES they are sent
 * earlier. Bytes that the kernel does not accept stay in the buffer until the socket drains.
 *
 * **Memory.** A link with more than QUEUE_HIGH_BYTES in its queue is not writable. The protocol then encodes no further
 * result or stream item for it, and stops reading from it. So a peer that never reads blocks only its own queue. For
 * such a peer the link buffers at most the high-water mark, one message, and the small replies to one chunk of input. A
 * peer that reads nothing for STALL_MS, or stops in the middle of a frame for that long, is disconnected.
 *
 * **Turned down.**
 * - One write per frame: a system call costs more than encoding a call.
 * - Flushing with setImmediate: it runs half a microsecond and a poll later than a microtask, which already runs after
 *   all the work that the same chunk triggered.
 *
 * **Invariants.** `onClose` is called exactly once, and last. Frames arrive in order, each exactly once, and none after
 * `destroy` or `close`. `committedBytes - queuedBytes` never counts a byte that the kernel did not accept.
 */
export * from "./link.ts";
export { type Dial, type DialCandidate, staggeredDial, tlsFirst } from "./staggered_dial.ts";
export { lost, type Stallable, StallWatch } from "./stall_watch.ts";
export * from "./stream_link.ts";
export { countStreamGarbage } from "./stream_garbage.ts";
export { type OpenTunnel, tunnelLink } from "./tunnel_link.ts";
export { dialTimeoutError, isDialTimeout } from "./dial_timeout.ts";
export { lossReason } from "./loss_reason.ts";
export { abandonedHandshake, refusalLogLine } from "./abandoned_handshake.ts";
export { transferGarbage } from "./transfer_garbage.ts";
export { networkOf } from "./network_of.ts";
