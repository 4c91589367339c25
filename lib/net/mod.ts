/**
 * Connections. A `Link` carries whole frames between two processes, whatever moves the bytes. The protocol above it
 * (`lib/rpc`) knows nothing else of the network.
 *
 *     here        links, Unix sockets, trying several ways at once
 *     quic/ tls/  links between machines
 *     udp/        datagrams, for gossip and the DHT
 *     identity/   keys and certificates: who is who between machines
 *
 * **Sending.** Frames are encoded in place, into the link's buffer. The first commit of a turn schedules one flush in a
 * microtask, so all frames of the turn leave in one system call. Above FLUSH_BYTES they leave earlier. Bytes that the
 * kernel does not take stay in the buffer until it drains.
 *
 * **Memory.** A link with more than QUEUE_HIGH_BYTES in its queue is not writable. The protocol then encodes no further
 * result or stream item for it, and stops reading from it. So a peer that never reads holds up its own queue and no
 * other. The link holds for it at most the high-water mark, one message, and the small frames that one chunk of the
 * peer's own can provoke. A peer that takes nothing for STALL_MS, or stops in the middle of a frame for as long, is
 * disconnected.
 *
 * **Trust.** A Unix socket is created with mode 0600 under a name beside the final one, and renamed when it listens.
 * Each side asks the kernel who the other is (SO_PEERCRED) before it reads a byte. Only the same user and root may
 * talk. A path longer than sockaddr_un holds gets a short name for binding and connecting (`socket_path.ts`).
 *
 * **Turned down.**
 * - node:net sockets: their streams put buffers of their own between us and the kernel. The runtime's own sockets write
 *   straight through and say how much was taken.
 * - One write per frame: a system call costs more than encoding a call.
 * - Flushing with setImmediate: it comes half a microsecond and a poll later than a microtask, which already runs after
 *   everything that the same chunk set off.
 *
 * **Invariants.** `onClose` is called exactly once, and last. Frames arrive in order, each exactly once, and none after
 * `destroy` or `close`. `committedBytes - queuedBytes` never counts a byte that the kernel did not take.
 */
export {
  ANSWERED_STAGGER_MS,
  CANDIDATES_MAX,
  type Dial,
  type DialCandidate,
  dialFirst,
  type DialFirstOptions,
  STAGGER_MS,
  tlsFirst,
} from "./dial_first.ts";
export { FloodGate } from "./flood_gate.ts";
export {
  type AnonymousPeer,
  describePeer,
  type Link,
  type LinkReceiver,
  type LinkTransport,
  type LocalPeer,
  type Peer,
  type RemotePeer,
} from "./link.ts";
export { dialNodeSocket, nodeSocketLink } from "./node_socket.ts";
export { lost, STALL_MS, type Stallable, StallWatch } from "./stall_watch.ts";
export {
  CLOSE_LINGER_MS,
  FLUSH_BYTES,
  QUEUE_HIGH_BYTES,
  QUEUE_LOW_BYTES,
  StreamLink,
  type StreamLinkOptions,
} from "./stream_link.ts";
export { dialUnix, type DialUnixOptions, type Listener, listenUnix, type ListenUnixOptions } from "./unix.ts";
export { knockAt, Mailbox, postLetter } from "./mailbox.ts";
