/**
 * The socket at the other end of a TCP connection within one machine, on Linux. TCP has no `SO_PEERCRED`, so the kernel's table
 * of sockets is asked for the connection's addresses: by sock_diag(7), which takes microseconds, else in `/proc/net/tcp`, which
 * takes milliseconds and has no control groups. The same table tells whether a port listens, without a connection.
 */
export { acceptQueueAt, type ClientSocket, clientSocketOf } from "./client_socket.ts";
export { controlGroupIdOf } from "./control_group_id.ts";
