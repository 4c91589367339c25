import { CellError, KIB, MS } from "../../../base/mod.ts";
import type { OpenTunnel } from "../../../net/mod.ts";
import type { Mark } from "./mark.ts";
import { TunnelReceiver } from "./tunnel_receiver.ts";
import { Path, TunnelSender } from "./tunnel_sender.ts";

/** Each end sends a mark through a bypass at this interval, and after receiving this many bytes. */
export const MARK_MS: number = 50 * MS;
const MARK_AFTER_BYTES = 256 * KIB;
/**
 * A bypass has stalled after this many intervals without an item. It holds up the store's heartbeats until then, so
 * this must be well below the election timeout. A sender learns of a stall of only its direction after twice this time.
 * That alone elects nobody, because the members that still hear the leader refuse their votes.
 */
const STALL_INTERVALS = 5;
/** A bypass is used again this many intervals after a stall. Each stall may send a whole window twice. */
const RECOVERY_INTERVALS = 10;
/** A bypass is given up after this many intervals without an item. */
export const SILENT_INTERVALS_MAX = 100;

/** One end of a reverse tunnel. */
export class Tunnel {
  readonly #own = new Path();
  readonly #receiver = new TunnelReceiver();
  readonly #sender = new TunnelSender(this.#own, () => this.#receiver.receivedBytes);
  #endBypass: ((error?: unknown) => void) | undefined;

  /** `onBytes` receives the size of each chunk, in either direction. */
  constructor(private readonly onBytes: (bytes: number) => void = () => {}) {}

  /** Sends `outgoing` and yields the incoming bytes. `open` makes the tunnel's own call. Call it only once. */
  async *run(open: OpenTunnel, outgoing: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, void> {
    const incoming = { isClosed: false, isReaderWaiting: false };
    const reading = this.#receiver.read(
      open(this.#sender.itemsOf(this.#own)),
      incoming,
      (mark) => this.#checkOwn(mark),
    );
    void this.#sendAll(outgoing);
    try {
      for await (const chunk of this.#receiver.chunks(reading)) {
        this.onBytes(chunk.length);
        yield chunk;
      }
    } finally {
      incoming.isClosed = true;
      this.#receiver.onPathClosed();
      this.close();
    }
  }

  /** Moves the tunnel to the call that `open` makes. Resolves when that has ended, with its error, if any. */
  bypass(open: OpenTunnel): Promise<unknown> {
    // The relay would attach the call to this node's next tunnel.
    if (this.#own.isClosed) return Promise.resolve();
    this.endBypass();
    const { promise, resolve } = Promise.withResolvers<unknown>();
    const path = new Path();
    let silentIntervals = 0;
    let recoveryIntervalsLeft = 0;
    let markedBytes: number | undefined;
    const sendMark = (): void => {
      markedBytes = this.#receiver.receivedBytes;
      path.sendMark();
    };
    const timer = setInterval(() => {
      if (++silentIntervals > SILENT_INTERVALS_MAX) return end(new CellError("UNAVAILABLE", "its other end is silent"));
      if (markedBytes === undefined) return;
      const isStalled = silentIntervals >= STALL_INTERVALS;
      recoveryIntervalsLeft = isStalled ? RECOVERY_INTERVALS : Math.max(0, recoveryIntervalsLeft - 1);
      if (isStalled) this.#sender.switchTo(this.#own);
      // Missing marks tell the other end that its bytes do not arrive.
      if (!isStalled || path.isReaderWaiting) sendMark();
    }, MARK_MS).unref();
    const end = this.#endBypass = (error?: unknown): void => {
      if (path.isClosed) return;
      clearInterval(timer);
      this.#sender.switchTo(this.#own);
      path.close();
      this.#receiver.onPathClosed();
      resolve(error);
    };
    path.sendMark();
    this.#receiver.read(open(this.#sender.itemsOf(path)), path, (mark) => {
      silentIntervals = 0;
      if (mark !== undefined) {
        this.#sender.acknowledge(mark.receivedBytes);
        // Switch only now, because a mark proves that the other end knows marks.
        if (recoveryIntervalsLeft === 0) this.#sender.switchTo(path);
      }
      if (markedBytes === undefined || this.#receiver.receivedBytes - markedBytes >= MARK_AFTER_BYTES) sendMark();
    }).then(end, end);
    return promise;
  }

  /** Moves the tunnel back to its own call, if it has a bypass. */
  endBypass(): void {
    this.#endBypass?.();
  }

  /** Ends the outgoing bytes after those that are queued, and allows no further bypass. */
  close(): void {
    this.endBypass();
    this.#own.close();
  }

  async #sendAll(outgoing: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of outgoing) {
      this.onBytes(chunk.length);
      await this.#sender.send(chunk);
    }
    this.close();
  }

  /** The tunnel's own call resumes at bytes that have arrived. No other path would fill a gap in it. */
  #checkOwn(mark: Mark | undefined): void {
    const { receivedBytes } = this.#receiver;
    if (mark === undefined || mark.offset <= receivedBytes) return;
    throw new CellError(
      "INVALID_ARGUMENT",
      `resuming a tunnel: expected an offset up to ${receivedBytes}, found ${mark.offset}`,
    );
  }
}
