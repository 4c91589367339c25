import { isUtf8 } from "node:buffer";
import { DEFAULT_LIMITS } from "../../rpc/mod.ts";

/** The opcodes of RFC 6455, 5.2. */
export const Opcode = { continuation: 0, text: 1, binary: 2, close: 8, ping: 9, pong: 10 } as const;

/** The maximum message size: 16 MiB, minus the overhead of a stream item. */
export const MESSAGE_BYTES_MAX: number = DEFAULT_LIMITS.messageBytesMax - 64;
/** The longest payload of a close, a ping or a pong. */
export const CONTROL_BYTES_MAX = 125;

const FINAL = 0x80;
const MASKED = 0x80;
const HEADER_BYTES_MAX = 10;
const EMPTY = Buffer.alloc(0);

/** A WebSocket protocol violation, with the close code to send. */
export class FrameError extends Error {
  constructor(readonly closeCode: number, message: string) {
    super(message);
  }
}

/** A whole message as a client sends it: one masked frame. */
export function clientFrame(opcode: number, payload: Uint8Array): Buffer {
  const { length } = payload;
  const maskAt = length < 126 ? 2 : length < 0x10000 ? 4 : 10;
  const frame = Buffer.allocUnsafe(maskAt + 4 + length);
  frame[0] = FINAL | opcode;
  frame[1] = MASKED | (maskAt === 2 ? length : maskAt === 4 ? 126 : 127);
  if (maskAt === 4) frame.writeUInt16BE(length, 2);
  if (maskAt === 10) frame.writeBigUInt64BE(BigInt(length), 2);
  crypto.getRandomValues(frame.subarray(maskAt, maskAt + 4));
  for (let i = 0; i < length; i++) frame[maskAt + 4 + i] = payload[i]! ^ frame[maskAt + (i & 3)]!;
  return frame;
}

/** Reads a server's frames, and joins fragments. */
export class FrameReader {
  /** The start of a frame that is not complete. */
  #chunks: Buffer[] = [];
  #chunkBytes = 0;
  #neededBytes = 0;
  /** The opcode of the fragmented message that is being received. */
  #opcode: number | undefined;
  #message: Buffer = EMPTY;
  #messageBytes = 0;

  constructor(private readonly onMessage: (opcode: number, payload: Buffer) => void) {}

  /** Reads further bytes, and calls `onMessage` for each whole message and control frame. Throws a `FrameError`. */
  read(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#chunkBytes += chunk.length;
    if (this.#chunkBytes < this.#neededBytes) return;
    let bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    for (;;) {
      const short = bytes[1]! & 0x7f;
      const start = short < 126 ? 2 : short === 126 ? 4 : HEADER_BYTES_MAX;
      this.#neededBytes = start;
      if (bytes.length < start) break;
      const length = start === 2 ? short : start === 4 ? bytes.readUInt16BE(2) : Number(bytes.readBigUInt64BE(2));
      this.#checkHeader(bytes[0]!, bytes[1]!, length);
      this.#neededBytes += length;
      if (bytes.length < start + length) break;
      this.#onFrame(bytes[0]! & 0x0f, bytes[0]! >= FINAL, bytes.subarray(start, start + length));
      bytes = bytes.subarray(start + length);
    }
    this.#chunks = bytes.length === 0 ? [] : [bytes];
    this.#chunkBytes = bytes.length;
  }

  #checkHeader(first: number, second: number, length: number): void {
    const opcode = first & 0x7f;
    const isValid = opcode >= Opcode.close
      ? opcode <= Opcode.pong && first >= FINAL && length <= CONTROL_BYTES_MAX
      : opcode <= Opcode.binary && (opcode === Opcode.continuation) === (this.#opcode !== undefined);
    if (!isValid || second >= MASKED) throw new FrameError(1002, "a frame breaks the protocol");
    if (opcode < Opcode.close && this.#messageBytes + length > MESSAGE_BYTES_MAX) {
      throw new FrameError(1009, `a message has more than ${MESSAGE_BYTES_MAX} bytes`);
    }
  }

  #onFrame(opcode: number, isFinal: boolean, payload: Buffer): void {
    if (isFinal && opcode !== Opcode.continuation) return this.#deliver(opcode, payload);
    const kind = this.#opcode ??= opcode;
    const length = this.#messageBytes + payload.length;
    if (length > this.#message.length) this.#message = Buffer.concat([this.#message], 2 * length);
    this.#message.set(payload, this.#messageBytes);
    this.#messageBytes = length;
    if (!isFinal) return;
    const message = this.#message.subarray(0, length);
    this.#opcode = undefined;
    this.#message = EMPTY;
    this.#messageBytes = 0;
    this.#deliver(kind, message);
  }

  #deliver(opcode: number, payload: Buffer): void {
    if (opcode === Opcode.text && !isUtf8(payload)) throw new FrameError(1007, "a text message is not UTF-8");
    this.onMessage(opcode, payload);
  }
}
