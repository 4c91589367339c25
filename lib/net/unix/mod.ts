/**
 * Links within one machine. `unix_socket.ts` listens and dials with the runtime's own sockets, and `nodejs_socket.ts`
 * dials through `node:net` for clients on Node.js. `descriptor_mailbox.ts` passes open files to another process.
 *
 * **Trust.** A Unix socket is created with mode 0600 under a temporary name, and renamed once it listens. Each side
 * gets the peer's credentials from the kernel (SO_PEERCRED) before it reads a byte. Only the same user and root may
 * connect. A path too long for sockaddr_un gets a short alias for binding and connecting (`socket_path.ts`).
 *
 * **Turned down.** node:net sockets on Bun: their streams add buffers between the link and the kernel. The runtime's
 * own sockets write directly and report how many bytes were accepted.
 */
export { DescriptorMailbox, postToMailbox, wakeListenerAt } from "./descriptor_mailbox.ts";
export { dialNodeSocket, nodeSocketLink } from "./nodejs_socket.ts";
export { socketPath } from "./socket_path.ts";
export { dialUnix, type DialUnixOptions, type Listener, listenUnix, type ListenUnixOptions } from "./unix_socket.ts";
