import { crc32 } from "node:zlib";
import { ByteWriter } from "../../base/mod.ts";

/** The magic bytes at the start of every frame. The digit is the format version of all the store's files. */
const MAGIC = Buffer.from("clg1");
/** The size of a frame's header: magic, checksum (u32) and payload length (u32). */
export const FRAME_HEADER_BYTES = 12;
const CHECKED_FROM = 8;

/** Starts a frame, and returns the writer to append its payload to. */
export function beginFrame(payloadBytes: number): ByteWriter {
  return new ByteWriter(FRAME_HEADER_BYTES + payloadBytes).raw(MAGIC).uint32(0).uint32(0);
}

/**
 * Completes a frame that will be written at `offset`. The checksum covers the offset too, so a misplaced frame is
 * invalid.
 */
export function finishFrame(writer: ByteWriter, offset: number): Uint8Array {
  writer.view.setUint32(CHECKED_FROM, writer.length - FRAME_HEADER_BYTES, true);
  writer.view.setUint32(MAGIC.length, checksumOf(writer.written(), offset), true);
  return writer.finish();
}

/**
 * Returns a frame's CRC-32, which is built into the runtime and was measured at 7 GB/s. It detects every burst error of
 * up to 32 bits.
 */
function checksumOf(frame: Uint8Array, offset: number): number {
  return crc32(frame.subarray(CHECKED_FROM), offset % 2 ** 32);
}

/** Finds the frames in a part of a file. */
export class ChecksummedFrameReader {
  readonly #buffer: Buffer;

  /** `start` is where the bytes begin in their file. */
  constructor(private readonly bytes: Uint8Array, private readonly start = 0) {
    this.#buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** The version of a file that another version of this program wrote; undefined if this one can read it. */
  get foreignVersion(): string | undefined {
    const [, version] = /^clg([2-9])/.exec(this.#buffer.toString("latin1", 0, MAGIC.length)) ?? [];
    return version;
  }

  /** The payload of the frame that begins at `at`; undefined if there is no whole one. */
  payloadAt(at: number): Uint8Array | undefined {
    if (at + FRAME_HEADER_BYTES > this.bytes.length) return undefined;
    if (this.#buffer.compare(MAGIC, 0, MAGIC.length, at, at + MAGIC.length) !== 0) return undefined;
    const end = at + FRAME_HEADER_BYTES + this.#buffer.readUInt32LE(at + CHECKED_FROM);
    if (end > this.bytes.length || !this.isIntact(at, end)) return undefined;
    return this.bytes.subarray(at + FRAME_HEADER_BYTES, end);
  }

  isIntact(at: number, end: number): boolean {
    return this.#buffer.readUInt32LE(at + MAGIC.length) === checksumOf(this.bytes.subarray(at, end), this.start + at);
  }

  /** The payloads of all whole frames that begin at `from` or later, wherever they are. */
  *payloadsFrom(from: number): Generator<Uint8Array> {
    for (let at = from; (at = this.#buffer.indexOf(MAGIC, at)) !== -1; at++) {
      const payload = this.payloadAt(at);
      if (payload !== undefined) yield payload;
    }
  }
}
