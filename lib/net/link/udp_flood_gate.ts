import { MS } from "../../base/mod.ts";
import { dropDatagrams, type DroppedDatagrams } from "../../host/sys/mod.ts";

/** For so long one socket's datagrams may keep everything else waiting. Shorter takes bursts for floods. */
export const HELD_MS_MAX = 50 * MS;
/** For so long the kernel then drops them: the process has this time for everything else. */
export const DROP_MS = 100 * MS;
/** Fewer than this in one go are no flood: something else has held the process up meanwhile. */
export const DATAGRAMS_MIN = 8;

/**
 * Keeps a UDP socket from keeping the event loop. The runtime (Bun 1.4.5) reads a socket until nothing is left in it: when
 * datagrams come faster than they are dealt with, no timer fires and no other socket is read for as long as that goes on, and
 * the process is taken for hung. So when it has gone on for `HELD_MS_MAX`, the kernel drops what comes until the loop has
 * turned, and for `DROP_MS` more what can be done without.
 */
export class FloodGate {
  private count = 0;
  private sinceMs = 0;
  private isClosed = false;
  private readonly onTurn = () => void (this.count = 0);

  /** `port` is that of the socket. A larger `datagramsMin` suits datagrams that take little time. */
  constructor(
    private readonly port: () => number,
    private readonly dispensable: DroppedDatagrams,
    private readonly datagramsMin: number = DATAGRAMS_MIN,
  ) {}

  /** Call it for each datagram that takes time. */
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
