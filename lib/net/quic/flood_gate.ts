import { MS } from "../../base/mod.ts";
import { dropDatagrams } from "../../host/sys/mod.ts";

/** How long one socket's datagrams may block the event loop. A shorter time would mistake bursts for floods. */
const HELD_MS_MAX = 50 * MS;
/** How long the kernel drops datagrams after a flood is detected, so that the process can do other work. */
const DROP_MS = 100 * MS;
/**
 * The minimum number of datagrams in one tick that counts as a flood. With fewer, something else has blocked the
 * process.
 */
const DATAGRAMS_MIN = 8;

/**
 * Keeps existing connections working during a flood of handshakes, which would fill the socket's receive buffer. After
 * `HELD_MS_MAX` of handshakes in one tick, the gate makes the kernel drop all datagrams until the next tick, and new
 * handshakes for another `DROP_MS`.
 */
export class FloodGate {
  private count = 0;
  private sinceMs = 0;
  private isClosed = false;
  private readonly onTurn = () => void (this.count = 0);

  /** `port` returns the UDP socket's port. */
  constructor(private readonly port: () => number) {}

  /** Counts a datagram that begins a handshake. */
  onDatagram(): void {
    if (this.isClosed) return;
    if (this.count++ === 0) {
      this.sinceMs = performance.now();
      setImmediate(this.onTurn);
    } else if (this.count >= DATAGRAMS_MIN && performance.now() - this.sinceMs >= HELD_MS_MAX) this.close();
  }

  private close(): void {
    this.isClosed = true;
    dropDatagrams(this.port(), "all");
    setImmediate(() => {
      dropDatagrams(this.port(), "handshakes");
      setTimeout(() => this.open(), DROP_MS);
    });
  }

  private open(): void {
    dropDatagrams(this.port(), undefined);
    this.isClosed = false;
  }
}
