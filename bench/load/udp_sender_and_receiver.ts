/**
 * Our side of the case `udp`: the commands of `baselines/udp.c`, and "flood" for sends that are joined, over the socket
 * that CELL_UDP names.
 */
import { openDatagramSocket } from "../../lib/net/udp/mod.ts";

const HOST = "127.0.0.1";
const BYTES = 200;
/** Datagrams in one turn of the event loop. */
const BURST = 256;

const [command, port, durationMs] = process.argv.slice(2);
let count = 0;
let before = process.cpuUsage();
const socket = await openDatagramSocket({ host: HOST, port: 0, onDatagram: () => void count++ });

function report(): void {
  const { user, system } = process.cpuUsage(before);
  console.log(JSON.stringify({ count, cpuMicros: user + system }));
  count = 0;
  before = process.cpuUsage();
}

if (command === "receive") {
  console.log(JSON.stringify({ port: socket.port, kind: socket.kind }));
  for await (const _ of console) report();
} else {
  // Neighbours of different sizes cannot be joined.
  const datagrams = [new Uint8Array(BYTES), new Uint8Array(command === "flood" ? BYTES : BYTES - 1)];
  before = process.cpuUsage();
  for (const endMs = performance.now() + Number(durationMs); performance.now() < endMs; count += BURST) {
    for (let at = 0; at < BURST; at++) socket.send(datagrams[at & 1]!, Number(port), HOST);
    await new Promise(setImmediate);
  }
  report();
}
socket.close();
