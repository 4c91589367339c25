/**
 * TLS 1.3 over TCP, or over any pipe of bytes. Calls go this way between near machines and where UDP is blocked, a
 * machine joins this way, and an instance is reached this way through a relay. Certificates, frames and link are
 * those of every other transport (`lib/net/identity`, `lib/net/wire`, `Link`).
 *
 * **Letting in.** Both sides let the stack accept any certificate. They rely on it for secrecy, and for the proof that
 * the peer holds the key of the certificate it shows. `verifyIdentity` checks what the certificate says, in the
 * callback of the handshake, with errors that say what to do.
 * - A client checks before its own certificate has left (RFC 8446, section 4.4.2: it is sent last). So a server of
 *   another cluster learns nothing of it.
 * - A server answers with its first frame: a pong, or a goaway with the reason `permission`. In TLS 1.3 a client is
 *   done before the server has looked at its certificate, and would otherwise count as connected. That costs no round
 *   trip, since a client's first question is one anyway. So after `dialTls` the client really is let in.
 * - Tickets are off: a client that comes back proves again who it is.
 *
 * **Clients without a certificate** are let in only where `onAnonymous` says so, as `anonymous` peers. A client whose
 * certificate is not right never is. A machine that joins knows the fingerprint of the authority from its token. So the
 * server sends its authority's certificate behind its own (300 bytes per handshake), and the machine checks everything
 * from there.
 *
 * **Clients of other clusters** are let in only where `admitsCluster` says so (`foreign_cluster_identity.ts`).
 *
 * **Unauthenticated peers.** A peer is unauthenticated until it has proved who it is; one without a certificate stays so.
 * `HandshakeLimiter` bounds their number and how fast they come, by address (by /64 for IPv6) and altogether, before any
 * state of TLS exists. A handshake has 5 seconds, whatever trickles in. When all places are taken, or all of one
 * address, the oldest unauthenticated peer is closed, so silent connections keep nobody out. Connections that were let in notice
 * nothing of this.
 *
 * **Relays.** `bytePipe` makes a stream of a call with a stream each way. `pipeToTcp` is the other end of that call:
 * the agent of the instance's node connects to the instance on the same machine and copies bytes. The two instances do
 * their TLS inside, so the agent in between can neither read nor change anything. Both ends hold 64 KiB in each
 * direction and then stop asking.
 *
 * **Credentials of the moment.** The listener accepts TCP, and makes each connection a TLS one with the credentials
 * that the process has by then. That is as fast, leaves no memory behind after 4,000 handshakes, and makes renewal
 * free.
 *
 * **Turned down.**
 * - node:tls for TCP: up to a third more processor time per call, 1.5 to 3 times as much per byte, measured with an
 *   echo. Only a pipe uses it.
 * - A listener per certificate: a port cannot be taken over without a gap.
 * - TLS options of the listener, which are fixed when it begins to listen, and `setKeyCert`, which forgets ALPN.
 *
 * `docs/internals/decisions/0022-tls-answers-with-a-frame.md` says why neither the stack nor its alerts refuse clients.
 *
 * **The runtime** (Bun 1.4.5).
 * - `getPeerX509Certificate` gives the leaf only, `getPeerCertificate(false)` the chain.
 * - `upgradeTLS` has an undeclared `isServer`.
 * - `handshake` reports "UNABLE_TO_GET_ISSUER_CERT" for a client without any certificate.
 * - ALPN that does not match is an alert, none at all is not, so both sides check it.
 * - Node's TLSSocket over a stream reports drained while that stream is full, so the pipe is asked as well.
 * - A connect that nobody answers cannot be taken back, and keeps the process alive. On Linux its socket is shut down
 *   (`abandonConnect`). Elsewhere, and after the lookup of a name, it lives until the kernel gives up, and is closed if
 *   it succeeds after all.
 * - A write costs a record, some 10 us of TCP, and a wake-up of the reader. So links here gather what a turn of the
 *   event loop writes after its first write (`StreamLinkOptions.gathers`).
 *
 * **Invariants.** A link is handed out only after both sides have accepted each other. Every connection is given to
 * `onLink`, or told to `onRefused`, or counted. Every unauthenticated peer that is counted is uncounted exactly once. No
 * certificate, however broken, makes an anonymous peer. `data.started` is false in every error of `dialTls`.
 */
export { bytePipe } from "./relay_byte_pipe.ts";
export { DIAL_MS, dialTls, type DialTlsOptions } from "./dial_tls.ts";
export { DEFAULT_TLS_LIMITS } from "./unauthenticated_client_limits.ts";
export { LinkRegistry } from "./revocable_link_registry.ts";
export { listenTls, type ListenTlsOptions, type TlsListener } from "./listen_tls.ts";
export type { Expected } from "./outbound_handshake.ts";
export { PIPE_BYTES } from "./relay_pipe_outbox.ts";
export { pipeToTcp, RELAY_IDLE_MS } from "./relay_pipe_to_tcp.ts";
export type { CredentialsSource } from "./secure_options.ts";
export { networkOf } from "./handshake_limiter.ts";
export { portsOf } from "./tcp_tuning.ts";
