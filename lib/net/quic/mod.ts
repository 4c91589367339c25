/**
 * QUIC between machines (RFC 9000, on the runtime's node:quic): one connection per pair of processes, TLS 1.3 with
 * certificates on both sides, and the same frames and `Link` as on every other transport.
 *
 * **Introductions** (`identity_introduction.ts`). After the handshake the client sends its proof of identity
 * (`lib/net/identity`), and the server replies with an admission or a refusal. Only then is there a link. This extra
 * round trip has two reasons. The runtime gives a server not the client's certificate but the NEXT one in the chain,
 * which the client can choose. And in TLS 1.3 a client finishes its handshake before the server has checked its
 * certificate.
 *
 * **Renewal.** A listener always presents the certificate that it started with, because `setSNIContexts` replaces the
 * certificate but then stops requiring client certificates. So a client accepts an expired certificate if the server
 * endorses it with a current certificate of the same instance and node (`renewed_certificate_endorsement.ts`). All
 * other checks still apply. Connections outlive certificates; those of a revoked node are closed at once
 * (`closeQuicLinksOf`).
 *
 * **Streams.** All frames of a connection use one stream. `docs/internals/decisions/0021-one-stream-per-connection.md`
 * has measurements of several streams, and of one stream per call.
 *
 * **Flow control.** The runtime buffers everything that arrives until it is read: a paused reader accumulated 150 MB,
 * whatever windows were set. So both sides grant each other bytes on a second stream (`flow_window.ts`). A sender that
 * exceeds its grant while the reader is paused is disconnected.
 *
 * **Unauthenticated peers.** A client is unauthenticated from its first packet until its proof. A listener has at most
 * `unauthenticatedMax` such clients, each for at most `handshakeMs`; one more evicts the oldest. So a flood of
 * unfinished handshakes keeps a client out only if that many arrive during the client's own handshake. The runtime
 * answers each Initial packet (0.2 ms of CPU) before it calls our code, even when it is set to `busy`. So during a flood
 * the kernel drops Initial packets for a while (`FloodGate`): existing connections continue, and new ones need several
 * attempts or use TLS. An invalid datagram costs 3 to 5 us and is not reported; 200,000 a second would still keep a
 * process busy. A firewall's rate limit helps against both floods.
 *
 * **Turned down.**
 * - Signing the TLS exporter as the proof: the runtime exposes it only in its key log, which is for debugging.
 * - SO_REUSEPORT for a new certificate: packets of old connections would go to the new socket.
 * - Dialing from the listening socket: it works, but ties the lifetimes of the listener and the outgoing connections
 *   together.
 * - 0-RTT data: it can be replayed.
 * - Datagrams.
 *
 * **The runtime's behaviour** (Bun 1.4.5, on lsquic), to know before changing this module:
 * - Identity: on a server, `opened` resolves even for a client without a certificate, which is refused right
 *   afterwards. A client's address is unknown before `opened`. With `verifyPeer: "manual"` a client refuses nothing,
 *   but reports the problem in `validationErrorCode`. On both sides, a refusal arrives as 256 plus the number of the
 *   TLS alert.
 * - These options have no effect: `validateAddress`, `sessionCreationRate`, `maxConnectionsPerHost`,
 *   `handshakeTimeout`, and all windows. `maxConnectionsTotal` and `busy` refuse only after the handshake, when the
 *   client considers itself connected.
 * - Units: `maxIdleTimeout` is in seconds, `keepAlive` in milliseconds. An idle timeout is not an error: the stream
 *   ends as if the peer had ended it, and the session ends a few ticks later.
 * - A server closes a connection after 60 s without a byte on any stream, despite keep-alives. So both sides repeat
 *   their grant (`flow_window.ts`).
 * - Two endpoints answer each other's stateless resets with stateless resets, ten thousand a second, so resets are
 *   disabled. A crashed peer is therefore detected only by the idle timeout. An ICMP "unreachable" does not close a
 *   connection either.
 * - A packet that the kernel refuses (no route, or a local firewall) counts as lost, and is not reported.
 * - By default the runtime shares one socket among all outgoing connections. If that is bound to IPv6, it is also used
 *   for IPv4 addresses, and nothing arrives.
 * - There is no `ref` and `unref`: a socket with connections keeps the process alive (`unref_linger.ts`).
 * - `writeSync` copies its input, accepts all or nothing, and sends at the end of the tick: one packet each way for a
 *   call. It refuses writes while a drain is awaited. Its whole buffer is moved for every packet: 64 KiB are fine, but
 *   100 MB bring it to a standstill.
 * - Reading is an async iterator over batches. `session.destroy` loses the data written in the same tick. Data written
 *   before the end of a stream arrives only if the session stays open until the peer has read it, so the reader closes
 *   the session.
 * - A client whose address changes keeps its connection (RFC 9000, section 9), even twice in a row and with calls in
 *   flight.
 * - A connection takes 130 KiB on each side. While it is idle, its keep-alives take 40 us of CPU per second; in the
 *   first seconds, path MTU discovery takes 0.15 ms per second. All of this also holds in a compiled executable.
 *
 * **Speed.** `docs/internals/benchmarks/network.md` has the cost of a call, and a comparison with TLS over TCP.
 *
 * **Invariants.** A link is handed out only after both sides have accepted each other. An identity comes only from a
 * verified proof, from an endorsement, or from the certificate whose key the handshake proved. `data.started` is false
 * in every error of `dialQuic`. A window bounds the bytes buffered for a peer or for a paused reader. Every connection
 * attempt ends within its timeout.
 */
export { dialQuic } from "./dial_quic.ts";
export { listenQuic, type ListenQuicOptions, type QuicListener } from "./listen_quic.ts";
export { closeQuicLinks, closeQuicLinksOf } from "./quic_link.ts";
