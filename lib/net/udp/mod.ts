/**
 * Datagrams for gossip, the DHT and DNS: one interface (`DatagramSocket`), two ways to receive, one suite.
 *
 * **Receiving.** "runtime" is Bun's socket. "uring" is a socket of our own that io_uring reads
 * (`lib/host/sys/sockets/io_uring_datagram_ring.ts`). `CELL_UDP` chooses. The ring is not the default, because it is no
 * faster on any kernel that was measured (`make bench CASES=udp`). Where it is asked for and forbidden, as in most
 * containers, the runtime's socket takes its place. Both ask for a receive buffer of 4 MiB, and neither lets a flood
 * keep the event loop.
 *
 * **Sending** (`send_batch.ts`). The datagrams of one turn of the event loop leave together. Datagrams of one size to
 * one receiver are joined, and the kernel splits them (`UDP_SEGMENT`): that is the one thing that makes sending several
 * times as fast. Nothing waits for room: a datagram that the kernel does not take is dropped.
 *
 * **Answers leave from the address that the question came to** (`all_addresses_socket.ts`). A socket that listens on all
 * addresses would send from the one that the route names. On a VPS with a floating IP that is another one, and the asker's
 * router drops the answer. The runtime has no IP_PKTINFO, so each such address gets a socket of its own at the same port
 * (`second_addresses.ts`). The listeners of QUIC do the same. This works on Linux only.
 *
 * `docs/internals/decisions/0041-the-ring-is-not-the-default.md` says what was turned down.
 */
export { DATAGRAM_BYTES_MAX, type DatagramOptions, type DatagramSocket, type UdpKind } from "./datagram_socket.ts";
export { openDatagramSocket } from "./open_datagram_socket.ts";
export { SecondAddressSockets } from "./second_addresses.ts";
