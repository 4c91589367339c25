/**
 * Frames: a 20-byte header, then a payload. `docs/internals/protocol.md` is the normative text.
 *
 * **Why a custom format.** A fixed header is parsed with a few byte loads, gives the payload's length before any memory
 * is allocated, and can be patched after the payload was encoded in place. Turned down: HTTP/2 framing (HPACK and its
 * state cost more than this whole header, and a frame here is always a whole message); length-prefixed MessagePack
 * envelopes (the receiver must decode a map before it can route the message or check a limit); protobuf (a second
 * schema language).
 *
 * **Writing.** `beginFrame` writes a header with length 0 into the link's `GrowableBuffer`, the codec appends the
 * payload, and `endFrame` patches the length. Nothing is copied, and no size is computed in advance.
 *
 * **Reading.** `FrameReader` takes chunks as the transport delivers them. It delivers a frame inside one chunk as a
 * range of that chunk. For a frame that spans chunks it doubles a buffer as bytes arrive, never because a header
 * announces them. It discards an oversized payload as it arrives and reports it once: the call gets an error and the
 * connection stays open. An invalid header is a protocol violation, after which the reader stops permanently.
 *
 * **Memory that the peer can change.** Chunks may be in shared memory. The reader copies each header into the `Frame`
 * once, and never reads it again. Strings are decoded only from a checked copy. The reader keeps no reference to a
 * `"lent"` chunk, only copies.
 *
 * **Invariants.** Every frame is delivered exactly once and in order, however the stream is split into chunks. Between
 * two frames the reader holds only the bytes of an incomplete frame. `pause` takes effect after the current frame, even
 * in the middle of a chunk.
 */
export type { CallerTotals, CallTotals, Durations, OutcomeTotals } from "./call_totals_payload.ts";
export { CANCEL_LATE, CANCEL_OVERTAKEN, Flag, type Frame, HEADER_BYTES, Kind } from "./frame.ts";
export { FrameReader, type FrameSink } from "./frame_reader.ts";
export { type Gene, geneOf } from "./gene_fingerprint_field.ts";
export { type Goaway, type GoawayReason, readGoaway, writeGoaway } from "./goaway.ts";
export { beginFrame, endFrame, GOAWAY_BYTES_MAX, readHeader, UPGRADE_BYTES_MAX } from "./frame_header.ts";
export { Cursor, readUint, writeUint } from "./message_pack.ts";
export { PRIORITIES, type Priority } from "./priority.ts";
export * from "./metadata.ts";
