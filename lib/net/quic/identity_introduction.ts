import { CellError } from "../../base/mod.ts";
import { PROOF_BYTES_MAX } from "../identity/mod.ts";

/**
 * The format version of the introduction, the authentication message that each side sends first. ALPN negotiates the
 * version of everything after it.
 */
const VERSION = 1;
/** The size of an introduction's header: version, kind, and the body's length (16 bits, little-endian). */
const HEADER_BYTES = 4;

/** The kinds of introduction, the first message that each side sends. */
export const IntroductionKind = {
  /** A client's proof of who it is. */
  proof: 1,
  /**
   * The server admits the client. The body is empty, or endorses the handshake's certificate with the server's renewed
   * one.
   */
  admitted: 2,
  /** The server refuses the client. The body is the reason, in UTF-8. */
  refused: 3,
} as const;

/** The maximum size of an introduction's body. */
export const INTRODUCTION_BYTES_MAX = PROOF_BYTES_MAX;

/** The message that each side sends before its first frame. */
export interface Introduction {
  readonly kind: number;
  readonly body: Uint8Array;
  /** The bytes received after the introduction. */
  readonly rest: Uint8Array;
}

/** Encodes an introduction, the authentication message that each side sends before its first frame. */
export function encodeIntroduction(kind: number, body: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(HEADER_BYTES + body.length);
  bytes.set([VERSION, kind, body.length & 0xff, body.length >> 8]);
  bytes.set(body, HEADER_BYTES);
  return bytes;
}

/** Reads an introduction out of chunks of any size. */
export class IntroductionReader {
  private bytes: Uint8Array = new Uint8Array(0);

  constructor(private readonly kinds: readonly number[]) {}

  /** Adds a chunk, and returns the introduction once it is complete. Throws INVALID_ARGUMENT if it is malformed. */
  push(chunk: Uint8Array): Introduction | undefined {
    this.bytes = this.bytes.length === 0 ? chunk : Buffer.concat([this.bytes, chunk]);
    const { bytes, kinds } = this;
    if (bytes.length < HEADER_BYTES) return undefined;
    const [version, kind = 0, low = 0, high = 0] = bytes;
    const end = HEADER_BYTES + low + high * 256;
    if (version !== VERSION || !kinds.includes(kind) || end > HEADER_BYTES + INTRODUCTION_BYTES_MAX) {
      throw new CellError(
        "INVALID_ARGUMENT",
        `introducing both sides: expected version ${VERSION}, kind ${
          kinds.join(" or ")
        } and at most ${INTRODUCTION_BYTES_MAX} bytes, ` +
          `found version ${version}, kind ${kind} and ${end - HEADER_BYTES} bytes. Is another version of cell there?`,
      );
    }
    if (bytes.length < end) return undefined;
    return { kind, body: bytes.subarray(HEADER_BYTES, end), rest: bytes.subarray(end) };
  }
}
