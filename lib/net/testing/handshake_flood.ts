import { randomBytes } from "node:crypto";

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

  constructor(port: number) {
    this.child = Bun.spawn([process.execPath, import.meta.path, String(port)], { stdin: "ignore", stderr: "inherit" });
    void this.child.exited.then(() => this.isOver = true);
  }

  [Symbol.dispose](): void {
    this.child.kill("SIGKILL");
  }
}

async function flood(port: number): Promise<void> {
  const socket = await Bun.udpSocket({ hostname: "127.0.0.1" });
  const datagrams = Array.from({ length: BATCH }, () => randomBytes(INITIAL_BYTES));
  const batch = datagrams.flatMap((datagram) => [datagram, port, "127.0.0.1"] as const);
  const endMs = performance.now() + FLOOD_MS_MAX;
  while (performance.now() < endMs) {
    for (const datagram of datagrams) {
      randomBytes(INITIAL.length + 8).copy(datagram);
      datagram.set(INITIAL);
    }
    socket.sendMany(batch as unknown as Parameters<typeof socket.sendMany>[0]);
  }
  socket.close();
}

if (import.meta.main) await flood(Number(process.argv[2]));
