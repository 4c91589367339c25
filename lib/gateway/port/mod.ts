/**
 * A public port, which stays open while its certificates change and while the gateway is replaced.
 *
 * **The port is one listening socket for all its life**, so it has one accept queue, and nothing in that queue is ever lost.
 * Servers and processes take turns at accepting from it. It has no SO_REUSEPORT, so no other program can share the port.
 *
 * **New certificates need a new server**, because the runtime cannot change those of a server that runs. Stopping the old
 * server would close its idle connections. So it only ceases to accept, and is stopped after its last connection has ended
 * (`retired_servers.ts`).
 *
 * **A new gateway gets the socket from the old one** (`socket_handover.ts`), and accepts before the old one is told to end.
 *
 * A port of `[cell.ports]` (`tcp_port.ts`) is passed on in the same way. Its server is a tunnel to the service.
 * The gateway leaves another program's port alone, also while that program restarts (`port_owner.ts`).
 *
 * Outside of Linux each server has a socket of its own. New certificates close idle connections there, and a restart closes
 * the port for a moment. `docs/internals/decisions/0121-a-public-port-is-one-socket.md` has the alternatives.
 */
export { forgetOwner, isOthersPort, recordOwner, retryPort } from "./port_owner.ts";
export { type PortHandlers, PublicPort, type ServedCertificate } from "./public_port.ts";
export { TcpPort } from "./tcp_port.ts";
