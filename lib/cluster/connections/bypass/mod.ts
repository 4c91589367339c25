/**
 * Moves a busy reverse tunnel to a TLS connection of its own: a bypass.
 *
 * A tunnel usually runs over QUIC, which keeps its connection when the home's router gets a new address. But the
 * runtime's QUIC handles each packet singly, and needs several times the CPU time of TLS for a download. So the node
 * behind the router opens a bypass during large transfers (`bypass_opener.ts`), and both ends send through it.
 *
 * A sender keeps the bytes that it gave to a bypass until they are acknowledged. Whenever a bypass ends or stalls,
 * it sends them again in the tunnel's own call (`tunnel_sender.ts`). The receiver drops the duplicates
 * (`tunnel_receiver.ts`). So the calls in the tunnel survive the loss of a bypass.
 *
 * **Turned down.** A tunnel that always takes TLS: each new address would cut all relayed calls and WebSockets.
 *
 * **Invariants.** Each byte arrives once, in order. A tunnel that never had a bypass carries no mark (`mark.ts`), so its
 * other end may be of an earlier release. Each end buffers at most `TUNNEL_WINDOW_BYTES` and a few chunks.
 */
export { BypassOpener, type DialBypass } from "./bypass_opener.ts";
export { dialBypass } from "./dial_bypass.ts";
export { Tunnel } from "./tunnel.ts";
