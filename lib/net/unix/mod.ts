/**
 * Links within one machine. `unix_socket.ts` listens and dials with the runtime's own sockets, and `nodejs_socket.ts` dials
 * through `node:net` for clients on Node.js. `descriptor_mailbox.ts` passes open files to another process.
 *
 * **Trust.** A Unix socket is created with mode 0600 under a name beside the final one, and renamed when it listens.
 * Each side asks the kernel who the other is (SO_PEERCRED) before it reads a byte. Only the same user and root may
 * talk. A path longer than sockaddr_un holds gets a short name for binding and connecting (`socket_path.ts`).
 *
 * **Turned down.** node:net sockets on Bun: their streams put buffers of their own between us and the kernel. The runtime's
 * own sockets write straight through and say how much was taken.
 */
export { DescriptorMailbox, postToMailbox, wakeListenerAt } from "./descriptor_mailbox.ts";
export { dialNodeSocket, nodeSocketLink } from "./nodejs_socket.ts";
export { socketPath } from "./socket_path.ts";
export { dialUnix, type DialUnixOptions, type Listener, listenUnix, type ListenUnixOptions } from "./unix_socket.ts";
