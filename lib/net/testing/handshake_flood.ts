import { randomBytes } from "node:crypto";
import { initialPacketsLike } from "./initial_packets.ts";

/** A flood that nobody stops ends after this time: what it has held up goes on then, and notices that it is over. */
const FLOOD_MS_MAX = 30_000;
/** Datagrams that are given to the kernel at once. */
const BATCH = 64;
/** A long header of version 1 with a destination id of 8 bytes: the beginning of a handshake (RFC 9000, section 17.2.2). */
const INITIAL = [0xc3, 0, 0, 0, 1, 8];
/** No shorter datagram begins one (RFC 9000, section 14.1). */
const INITIAL_BYTES = 1_200;

/** A process of its own that sends beginnings of QUIC handshakes to a port as fast as it can, each of another connection. */
export class Flood implements Disposable {
  isOver = false;
  private readonly child: Bun.Subprocess;

  /** With the `firstPacket` of a real client, the packets are valid. Otherwise only their header is. */
  constructor(port: number, firstPacket?: Uint8Array) {
    const args = [String(port), firstPacket?.toHex() ?? ""];
    this.child = Bun.spawn([process.execPath, import.meta.path, ...args], { stdin: "ignore", stderr: "inherit" });
    void this.child.exited.then(() => this.isOver = true);
  }

  [Symbol.dispose](): void {
    this.child.kill("SIGKILL");
  }
}

async function flood(port: number, nextPacket: () => Buffer): Promise<void> {
  const socket = await Bun.udpSocket({ hostname: "127.0.0.1" });
  const endMs = performance.now() + FLOOD_MS_MAX;
  while (performance.now() < endMs) {
    socket.sendMany(Array.from({ length: BATCH }, () => [nextPacket(), port, "127.0.0.1"]).flat());
  }
  socket.close();
}

function undecryptablePacket(): Buffer {
  const packet = randomBytes(INITIAL_BYTES);
  packet.set(INITIAL);
  return packet;
}

if (import.meta.main) {
  const [port, firstPacket] = process.argv.slice(2);
  await flood(Number(port), firstPacket ? initialPacketsLike(Uint8Array.fromHex(firstPacket)) : undecryptablePacket);
}
