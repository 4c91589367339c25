import { type CellError, GrowableBuffer, notStartedError, orElse } from "../../base/mod.ts";
import { beginFrame, endFrame, GOAWAY_BYTES_MAX, HEADER_BYTES, Kind, readGoaway, writeGoaway } from "../wire/mod.ts";

/**
 * The first frame that a server sends to an admitted client: a pong. It is needed because a TLS 1.3 client finishes its
 * handshake before the server has checked its certificate.
 */
export const ADMITTED: Uint8Array<ArrayBuffer> = (() => {
  const writer = new GrowableBuffer();
  endFrame(writer, beginFrame(writer, Kind.pong, 0, 0, 0, 0, 0));
  return writer.written().slice();
})();

/** Returns the first frame for a refused client: a goaway with the reason, which a TLS alert could not carry. */
export function refusalFrame(message: string): Uint8Array<ArrayBuffer> {
  const writer = new GrowableBuffer();
  writeGoaway(writer, 0, "permission", message);
  return writer.written().slice();
}

/** Reads a server's first frame. */
export class AdmissionReader {
  private received: Uint8Array = new Uint8Array(0);

  /** `server` names the server in errors. */
  constructor(private readonly server: string) {}

  /**
   * Adds received bytes. Once the server has admitted this client, returns the bytes after its reply; undefined while
   * the reply is incomplete. Throws UNAUTHENTICATED with the server's reason for a refusal, and UNAVAILABLE for a
   * malformed reply.
   */
  push(chunk: Uint8Array): Uint8Array | undefined {
    const bytes = this.received = this.received.length === 0 ? chunk : Buffer.concat([this.received, chunk]);
    if (bytes.length < HEADER_BYTES) return undefined;
    const payloadBytes = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
    const kind = bytes[4];
    if (kind === Kind.pong && payloadBytes === 0) return bytes.subarray(HEADER_BYTES);
    if (kind !== Kind.goaway || payloadBytes > GOAWAY_BYTES_MAX) throw this.strange();
    if (bytes.length < HEADER_BYTES + payloadBytes) return undefined;
    throw this.refusal(bytes, HEADER_BYTES + payloadBytes);
  }

  private refusal(bytes: Uint8Array, end: number): CellError {
    const header = { kind: Kind.goaway, flags: 0, method: 0, callId: 0, low: 0, high: 0 };
    const message = orElse(() => readGoaway({ ...header, bytes, start: HEADER_BYTES, end }).message, undefined);
    if (message === undefined) return this.strange();
    return notStartedError("UNAUTHENTICATED", `connecting to ${this.server}: it refused this side: ${message}`);
  }

  private strange(): CellError {
    return notStartedError(
      "UNAVAILABLE",
      `connecting to ${this.server}: its answer to the handshake is not in Cell's protocol. Is another version there?`,
      { retryable: false },
    );
  }
}
