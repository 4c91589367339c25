import { SECOND } from "../../base/mod.ts";
import type { QuicStream } from "./runtime_bindings.ts";

/**
 * The number of bytes that each side may send before the peer's first flow control grant: enough for authentication and
 * the first calls.
 */
export const INITIAL_WINDOW_BYTES = 64 * 1024;
/** The size of a grant: the total number of bytes that the peer may send, as a little-endian unsigned integer. */
const GRANT_BYTES = 8;
/** A flow control grant is sent when it would free at least this fraction of the receive window. */
const GRANT_SHARE = 1 / 4;
/**
 * The interval at which the last grant is repeated. The runtime's server closes a connection after 60 s without a byte
 * on any stream.
 */
export const REPEAT_MS = 20 * SECOND;

/**
 * Flow control on top of QUIC: each side grants the other an absolute byte limit, on a separate stream. QUIC's own
 * windows have no effect, because the runtime was measured to buffer everything that a peer sends without limit.
 */
export class FlowWindow {
  private limit = INITIAL_WINDOW_BYTES;
  private granted = INITIAL_WINDOW_BYTES;
  private sent = 0;
  private consumed = 0;
  private stream: QuicStream | undefined;
  /** The bytes of a grant whose rest is still to come. */
  private partial: Uint8Array = new Uint8Array(0);

  constructor(private readonly windowBytes: number, private readonly onRoom: () => void) {}

  /** Bytes that may be sent now. */
  get room(): number {
    return this.limit - this.sent;
  }

  /** Attaches the bidirectional stream for grants, and sends the first grant. */
  open(stream: QuicStream): void {
    this.stream = stream;
    stream.onerror = () => {};
    this.grant();
    const repeating = setInterval(() => this.say(this.granted), REPEAT_MS);
    repeating.unref();
    // Ignore errors of the flow control stream. It fails only with its connection, whose end the data stream reports.
    void this.read(stream).catch(() => {}).then(() => clearInterval(repeating));
  }

  onSent(byteCount: number): void {
    this.sent += byteCount;
  }

  /** Records that received bytes have been consumed, and sends a grant if one is due. */
  onConsumed(byteCount: number): void {
    this.consumed += byteCount;
    if (this.consumed + this.windowBytes - this.granted >= this.windowBytes * GRANT_SHARE) this.grant();
  }

  /** Whether a peer whose `heldBytes` wait to be read has sent more than it may. */
  isOverrun(heldBytes: number): boolean {
    return this.consumed + heldBytes > this.granted;
  }

  private grant(): void {
    const limit = this.consumed + this.windowBytes;
    if (limit > this.granted) this.say(limit);
  }

  private say(limit: number): void {
    const bytes = new Uint8Array(GRANT_BYTES);
    new DataView(bytes.buffer).setBigUint64(0, BigInt(limit), true);
    // A peer that does not read its grants gets no further ones until it does.
    if (this.stream?.writer.writeSync(bytes)) this.granted = limit;
  }

  private async read(stream: QuicStream): Promise<void> {
    for await (const batch of stream) for (const chunk of batch) this.onGrants(chunk);
  }

  private onGrants(chunk: Uint8Array): void {
    const bytes = this.partial.length === 0 ? chunk : Buffer.concat([this.partial, chunk]);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const whole = bytes.length - bytes.length % GRANT_BYTES;
    const before = this.limit;
    for (let offset = 0; offset < whole; offset += GRANT_BYTES) {
      this.limit = Math.max(this.limit, Number(view.getBigUint64(offset, true)));
    }
    this.partial = bytes.slice(whole);
    if (this.limit > before) this.onRoom();
  }
}
