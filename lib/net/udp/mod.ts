/**
 * Datagrams for gossip, the DHT and DNS: one interface (`DatagramSocket`), two ways to receive, and one test suite for
 * both.
 *
 * **Receiving.** "runtime" is Bun's socket. "uring" is a raw socket that io_uring reads
 * (`lib/host/sys/sockets/io_uring_datagram_ring.ts`). `CELL_UDP` selects one. io_uring is not the default, because it
 * was no faster on any kernel that was measured (`make bench CASES=udp`). If it is selected but forbidden, as in most
 * containers, the runtime's socket is used. Both request a receive buffer of 4 MiB, and neither lets a flood block the
 * event loop.
 *
 * **Sending** (`send_batch.ts`). The datagrams of one event-loop tick are sent together. Datagrams with the same size
 * and destination are joined, and the kernel splits them (`UDP_SEGMENT`), which makes sending several times as fast.
 * Sending never blocks: a datagram that the kernel does not accept is dropped.
 *
 * **A reply is sent from the address at which the request arrived** (`all_addresses_socket.ts`). A wildcard socket
 * would send from the route's source address. On a VPS with a floating IP that is a different address, so the
 * requester's router drops the reply. The runtime has no IP_PKTINFO, so each such address gets its own socket on the
 * same port (`second_addresses.ts`). The QUIC listeners do the same. This works only on Linux.
 *
 * Turned down: sending through io_uring. The time goes into the kernel's path of each datagram, not into the system
 * call.
 */
export type { DatagramSocket } from "./datagram_socket.ts";
export { openDatagramSocket } from "./open_datagram_socket.ts";
export { defaultSourceOf, machineAddresses, SecondAddressSockets } from "./second_addresses.ts";
