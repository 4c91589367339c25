/** The least that a UDP server in Bun can do: it sends each datagram back. Prints its port. */
const { port } = await Bun.udpSocket({
  hostname: "127.0.0.1",
  socket: { data: (socket, bytes, fromPort, from) => void socket.send(bytes, fromPort, from) },
});
console.log(JSON.stringify({ port }));
export {};
