import { MS } from "../../base/mod.ts";
import { dropDatagrams, type DroppedDatagrams } from "../../host/sys/mod.ts";

/** How long one socket's datagrams may block the event loop. A shorter time would mistake bursts for floods. */
export const HELD_MS_MAX = 50 * MS;
/** How long the kernel drops datagrams after a flood is detected, so that the process can do other work. */
export const DROP_MS = 100 * MS;
/**
 * The minimum number of datagrams in one tick that counts as a flood. With fewer, something else has blocked the
 * process.
 */
export const DATAGRAMS_MIN = 8;

/**
 * Keeps a flooded UDP socket from starving the event loop. The runtime (Bun 1.4.5) reads a socket until it is empty.
 * While datagrams arrive faster than they are handled, no timer fires and no other socket is read, so the process
 * appears hung. After `HELD_MS_MAX` of that, the gate makes the kernel drop all datagrams until the next tick, and the
 * dispensable ones for another `DROP_MS`.
 */
export class FloodGate {
  private count = 0;
  private sinceMs = 0;
  private isClosed = false;
  private readonly onTurn = () => void (this.count = 0);

  /**
   * `port` returns the UDP socket's port. `datagramsMin` is the smallest burst that counts as a flood; raise it for
   * datagrams that are cheap to handle.
   */
  constructor(
    private readonly port: () => number,
    private readonly dispensable: DroppedDatagrams,
    private readonly datagramsMin: number = DATAGRAMS_MIN,
  ) {}

  /** Counts a datagram. Call it for each datagram that is expensive to handle. */
  onDatagram(): void {
    if (this.isClosed) return;
    if (this.count++ === 0) {
      this.sinceMs = performance.now();
      setImmediate(this.onTurn);
    } else if (this.count >= this.datagramsMin && performance.now() - this.sinceMs >= HELD_MS_MAX) this.close();
  }

  private close(): void {
    this.isClosed = true;
    dropDatagrams(this.port(), "all");
    setImmediate(() => {
      dropDatagrams(this.port(), this.dispensable);
      setTimeout(() => this.open(), DROP_MS);
    });
  }

  private open(): void {
    dropDatagrams(this.port(), undefined);
    this.isClosed = false;
  }
}
