/**
 * QUIC between machines (RFC 9000, on the runtime's node:quic): one connection per pair of processes, TLS 1.3 with
 * certificates on both sides, and the same frames and `Link` as on every other transport.
 *
 * **Introductions** (`identity_introduction.ts`). After the handshake the client sends its proof of identity
 * (`lib/net/identity`), and the server answers that it lets the client in, or why not. Only then is there a link. That
 * costs one round trip, for two reasons. The runtime shows a server not its client's certificate but the one BEHIND it
 * in the chain, which the client may choose. And in TLS 1.3 a client is done before the server has looked at its
 * certificate.
 *
 * **Renewal.** A listener always shows the certificate that it began with, because `setSNIContexts` replaces it but
 * forgets that clients need one. So a client accepts an expired certificate if the server endorses it with its current
 * one, of the same instance of the same node (`renewed_certificate_endorsement.ts`). All other checks stay. Connections outlive
 * certificates; those of a revoked node are closed at once (`closeQuicLinksOf`).
 *
 * **Streams.** All frames of a connection go over one stream. `docs/internals/decisions/0021-one-stream-per-connection.md` has
 * the figures of several, and of one per call.
 *
 * **Flow control.** The runtime takes in everything that arrives and holds it until it is read: a reader that paused
 * was made to hold 150 MB, whatever windows were set. So both sides grant each other bytes on a second stream
 * (`flow_window.ts`). A sender that exceeds its grant while the reader is paused is disconnected.
 *
 * **Unauthenticated peers.** A client is unauthenticated from its first packet until its proof. There are at most
 * `unauthenticatedMax`, each for `handshakeMs`. One more pushes out the oldest. So a flood of half handshakes keeps out
 * only a client that needs longer for its own than the flood for that many. The runtime answers each
 * first packet (0.2 ms of processor) before it asks anybody, also when it is told to be busy, and does nothing else
 * while more come. So from 50 ms on the kernel drops first packets for a while (`FloodGate`): existing connections go
 * on, and new ones take several attempts, or TLS. Garbage costs 3 to 5 us per datagram and is not reported; 200,000 a
 * second would still keep a process busy. A firewall's rate limit helps against either.
 *
 * **Turned down.**
 * - Proving the TLS exporter: the runtime gives it in its key log only, which is for debugging.
 * - SO_REUSEPORT for a new certificate: packets of old connections would go to the new socket.
 * - Dialing from the listening socket: it works, but ties the life of one to the other.
 * - 0-RTT data: somebody else can send it again.
 * - Datagrams.
 *
 * **The runtime** (Bun 1.4.5, on lsquic), for changes here:
 * - Identity: `opened` resolves on a server also for a client without a certificate, which is refused right afterwards.
 *   The address of a client is unknown before `opened`. With `verifyPeer: "manual"` a client refuses nothing, but says
 *   what it would refuse (`validationErrorCode`). Refusals arrive as 256 plus the number of the TLS alert, on both
 *   sides.
 * - Without effect: `validateAddress`, `sessionCreationRate`, `maxConnectionsPerHost`, `handshakeTimeout`, all windows.
 *   `maxConnectionsTotal` and `busy` refuse after the handshake, when the client believes itself connected.
 * - Units: `maxIdleTimeout` counts seconds, `keepAlive` milliseconds. An idle timeout is no error: the stream ends as
 *   if the peer had ended it, and the session a few turns later.
 * - A server ends a connection after 60 s without a byte on any stream, whatever signs of life pass. So both sides repeat
 *   their grant (`flow_window.ts`).
 * - Two endpoints answer each other's stateless resets with stateless resets, ten thousand a second, so they are
 *   switched off. A process that is gone without a word is therefore noticed by the idle time only. An ICMP
 *   "unreachable" ends nothing either.
 * - When the kernel refuses a packet (no route, a firewall of this machine), the runtime takes that for a full buffer. It
 *   sends nothing more through the socket, and begins with the same packet again a second later. So `shared_socket_unblocker.ts`
 *   notices that nothing leaves, and `flush_held_packets.ts` has the refused packet lost: the other connections wait for 50 ms
 *   instead of up to 11 s. On macOS a packet cannot be lost: there they wait until the connection is over that the packet
 *   belongs to, or the handshake that a client has begun.
 * - By itself the runtime shares one socket for everything that is dialed. One that is bound to IPv6 is then used for
 *   IPv4 addresses too, and nothing arrives.
 * - There is no `ref` and `unref`: a socket with connections keeps the process alive (`unref_linger.ts`).
 * - `writeSync` copies, takes all or nothing, and sends at the end of the turn: one packet each way for a call. It
 *   refuses while somebody waits for its drain. Everything that waits in it is moved with every packet: 64 KiB are
 *   fine, 100 MB a standstill.
 * - Reading is an async iterator over batches. `session.destroy` loses what was written in the same turn. What one side
 *   wrote before it ended its stream arrives only if the session lives until the other side has read it, so the reader
 *   closes the session.
 * - A client whose address changes keeps its connection (RFC 9000, section 9), also twice in a row, with calls under
 *   way.
 * - A connection takes 130 KiB on either side. At rest its signs of life take 40 us of processor per second; in each of
 *   the first seconds 0.15 ms, while the size of packets is tried out. All of this holds in a compiled executable too.
 *
 * **Speed.** `docs/internals/benchmarks/network.md` says what a call costs, and how TLS over TCP compares.
 *
 * **Invariants.** A link is handed out only after both sides have accepted each other. An identity comes only from a
 * verified proof, from an endorsement, or from the certificate whose key the handshake proved. `data.started` is false
 * in every error of `dialQuic`. A window bounds what is held for a peer, or for a reader that paused. Every connection
 * attempt ends within its time.
 */
export { dialQuic, type DialQuicOptions } from "./dial_quic.ts";
export { listenQuic, type ListenQuicOptions, type QuicListener } from "./listen_quic.ts";
export { DEFAULT_QUIC_OPTIONS } from "./quic_options.ts";
export { closeQuicLinks, closeQuicLinksOf, type QuicLink } from "./quic_link.ts";
