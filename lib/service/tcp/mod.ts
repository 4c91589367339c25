/**
 * TCP connections as calls of `$cell_tcp` (`../proxy_protocol`). `tcpHandlers` is the end at the program, and `Tunnel` is the
 * loopback port at the client, for `uses` and `cell forward`. For a service with `[cell.http]`, the tunnel of `uses` leads to an
 * HTTP proxy in its own process. A gateway has a tunnel for each port of `[cell.ports]`, which leads to `portHandlers`.
 *
 * Each direction reads its socket only as far as the stream has credit, and ends alone, so a half-close passes. The call is made
 * before the client has sent anything, so a server may speak first.
 */
export { ownProcesses, ownUser } from "./admission.ts";
export { type HeldClient, type RawClient, relayedParts } from "./relayed_requests.ts";
export { received, reset, send } from "./socket_streams.ts";
export { connectToPort, exposedHandlers, numberedPortHandlers, portHandlers, tcpHandlers } from "./tcp_handlers.ts";
export { assertSpeaksTcp, speaksHttp, Tunnel, type TunnelOptions } from "./tunnel.ts";
export { listenAtUsualPorts } from "./usual_port.ts";
