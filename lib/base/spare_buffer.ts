/**
 * Keeps one large buffer for reuse. The kernel zeroes each new page on first access, so filling a new megabyte costs
 * about ten times as much as filling a reused one.
 */
export class SpareBuffer {
  private kept: Uint8Array<ArrayBuffer> = new Uint8Array(0);

  /** Only buffers of `bytesMin` to `bytesMax` bytes are kept. */
  constructor(private readonly bytesMin: number, private readonly bytesMax: number) {}

  /**
   * Returns a buffer of at least `needed` bytes with arbitrary contents: the spare buffer, or a new one of size
   * `bytes`.
   */
  take(needed: number, bytes: number): Uint8Array<ArrayBuffer> {
    const { kept } = this;
    if (needed < this.bytesMin || kept.length < needed) return new Uint8Array(bytes);
    this.kept = new Uint8Array(0);
    return kept;
  }

  /**
   * Hands a buffer back for reuse; the caller must keep no reference to it. The largest buffer within the limits is
   * kept.
   */
  give(bytes: Uint8Array<ArrayBuffer>): void {
    const { length } = bytes;
    if (length >= this.bytesMin && length <= this.bytesMax && length > this.kept.length) this.kept = bytes;
  }
}
