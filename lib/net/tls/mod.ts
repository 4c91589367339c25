/**
 * TLS 1.3 over TCP, or over any byte pipe. It is used for calls between nearby machines and where UDP is blocked, for
 * joining a cluster, and for reaching an instance through a relay. Certificates, frames and links are the same as on
 * every other transport (`lib/net/identity`, `lib/net/wire`, `Link`).
 *
 * **Admission.** Both sides configure the TLS stack to accept any certificate. They rely on it only for encryption, and
 * for the proof that the peer has the key of its certificate. `verifyIdentity` checks the certificate in the handshake
 * callback, with errors that say what to do.
 * - A client checks the server before it sends its own certificate (RFC 8446, section 4.4.2: that is sent last). So a
 *   server of another cluster learns nothing about the client.
 * - A server replies with its first frame: a pong, or a goaway with the reason `permission`. A TLS 1.3 client finishes
 *   its handshake before the server has checked its certificate, and would otherwise consider itself connected. This
 *   costs no extra round trip, since a client's first request needs one anyway. So when `dialTls` resolves, the client
 *   has been admitted.
 * - Session tickets are off: a returning client authenticates again.
 *
 * **Clients without a certificate** are admitted, as `anonymous` peers, only if `onAnonymous` is set. A client with an
 * invalid certificate is never admitted. A joining machine knows only the authority's fingerprint, from its token. So
 * the server appends the authority's certificate to its chain (300 bytes per handshake), and the machine verifies the
 * chain against that.
 *
 * **Clients of other clusters** are admitted only if `admitsCluster` allows it (`foreign_cluster_identity.ts`).
 *
 * **A host of the open network** has a port of its own (`listen_open.ts`), with no authority on either side. The client
 * pins the key of the server's certificate, and then names a service in one line. That line travels with the last
 * message of the handshake, and the admission answers it. A client whose first byte is not TLS is passed on to a
 * Unix socket, so that a seed's HTTP shares the port.
 *
 * **Unauthenticated peers.** A peer is unauthenticated until its certificate is verified; a peer without a certificate
 * stays so. `HandshakeLimiter` limits their number and their rate, per address (per /64 for IPv6) and overall, before
 * any TLS state is allocated. A handshake times out after 5 seconds, even if bytes trickle in. When all slots are
 * taken, overall or for one address, the oldest unauthenticated peer is closed, so idle connections cannot lock others
 * out. Authenticated connections are unaffected.
 *
 * **Relays.** `bytePipe` turns a bidirectional streaming call into a byte stream. `pipeToTcp` is the other end of that
 * call: the agent of the instance's node connects to the local instance and copies bytes. The two instances run TLS end
 * to end, so the agent in between can neither read nor change anything. Both ends buffer 64 KiB in each direction and
 * then apply backpressure.
 *
 * **Renewal.** The listener accepts plain TCP, and upgrades each connection to TLS with the process's current
 * credentials. That is as fast as a TLS listener, leaked no memory in 4,000 handshakes, and needs no action when a
 * certificate is renewed.
 *
 * **Turned down.**
 * - node:tls for TCP: up to a third more CPU time per call, and 1.5 to 3 times as much per byte, measured with an echo.
 *   Only pipes use it.
 * - A new listener for each certificate: outside Linux, a port cannot be handed over without downtime.
 * - The listener's own TLS options, which are fixed when it starts, and `setKeyCert`, which drops ALPN.
 *
 * A client is refused with a frame because a TLS alert does not say what to do, and a closed connection looks like a
 * crash and would be retried forever.
 *
 * **The runtime's behaviour** (Bun 1.4.5).
 * - `getPeerX509Certificate` returns only the leaf, and `getPeerCertificate(false)` the chain.
 * - `upgradeTLS` has the undeclared options `isServer` and `initialData`.
 * - `handshake` reports "UNABLE_TO_GET_ISSUER_CERT" for a client without any certificate.
 * - A mismatched ALPN causes an alert but a missing one does not, so both sides check it.
 * - Node's TLSSocket over a stream reports a drain while that stream is full, so the pipe's backpressure is checked
 *   too.
 * - An unanswered connect cannot be cancelled, and keeps the process alive. On Linux its socket is shut down
 *   (`abandonConnect`). On other systems, and after a name lookup, it lasts until the kernel times out, and is closed
 *   if it still succeeds.
 * - A write costs a TLS record, about 10 us in TCP, and a wake-up of the reader. So after the first write of an
 *   event-loop tick, TLS links batch the further writes (`StreamLinkOptions.gathers`).
 *
 * **Invariants.** A link is handed out only after both sides have accepted each other. Every connection is passed to
 * `onLink`, reported to `onRefused`, or counted as a suppressed report. Every unauthenticated peer releases its slot
 * exactly once. A client with an invalid certificate never becomes an anonymous peer. `data.started` is false in every
 * error of `dialTls`.
 */
export { bytePipe } from "./relay_byte_pipe.ts";
export { dialTls, type DialTlsOptions } from "./dial_tls.ts";
export { LinkRegistry } from "./revocable_link_registry.ts";
export { listenTls, type ListenTlsOptions, type TlsListener } from "./listen_tls.ts";
export type { Expected } from "./outbound_handshake.ts";
export { pipeToTcp } from "./relay_pipe_to_tcp.ts";
export type { CredentialsSource } from "./secure_options.ts";
export { networkOf } from "../link/mod.ts";
export { portsOf } from "./tcp_tuning.ts";
export { listenOpen, type OpenListener, type Origin } from "./listen_open.ts";
