/**
 * Frames: a 20-byte header, then a payload. `docs/internals/protocol.md` is the normative text.
 *
 * **Why a format of our own.** A fixed header takes a handful of byte loads, gives the payload's length before memory
 * is spent on it, and can be patched after the payload was encoded in place. Turned down: HTTP/2 framing (HPACK and its
 * state cost more than our whole header, and our frame is a message, not a part of one); length-prefixed MessagePack
 * envelopes (the receiver decodes a map before it knows the addressee, and can check a limit only afterwards); protobuf
 * (a second schema language).
 *
 * **Writing.** `beginFrame` puts a header with length 0 into the link's `GrowableBuffer`, the codec appends the payload,
 * `endFrame` patches the length. Nothing is copied, and no size is computed in advance.
 *
 * **Reading.** `FrameReader` takes chunks as the transport delivers them. It hands on a frame inside one chunk as a
 * range of that chunk. For a frame that spans chunks it grows a buffer by doubling as bytes arrive, never because a
 * header announces many. It drops a payload over the limit as it arrives and reports it once: the call gets an error
 * and the connection lives. A header that no correct peer sends is a violation, after which the reader stops for good.
 *
 * **Memory that the peer can change.** Chunks may lie in shared memory. The reader reads each header once, into the
 * frame that it hands on, and never looks at it again. Text becomes a string only from a checked copy. Of a chunk that
 * is only `"lent"`, the reader keeps nothing but copies.
 *
 * **Invariants.** Every frame is delivered exactly once and in order, however the chunks are cut. Between two frames
 * the reader holds only the bytes of an incomplete one. `pause` takes effect between two frames, not between two
 * chunks.
 */
export type { CallerTotals, CallTotals, Durations, OutcomeTotals } from "./call_totals_payload.ts";
export { CANCEL_LATE, CANCEL_OVERTAKEN, Flag, type Frame, HEADER_BYTES, Kind } from "./frame.ts";
export { FrameReader, type FrameSink } from "./frame_reader.ts";
export { type Gene, geneOf } from "./gene_fingerprint_field.ts";
export { type Goaway, type GoawayReason, readGoaway, writeGoaway } from "./goaway.ts";
export { beginFrame, endFrame, GOAWAY_BYTES_MAX, readHeader, UPGRADE_BYTES_MAX } from "./frame_header.ts";
export { Cursor, readUint, writeUint } from "./message_pack.ts";
export { PRIORITIES, type Priority } from "./priority.ts";
export {
  type EventStamp,
  HTTP_REQUEST_BYTES_MAX,
  type HttpRequestStamp,
  type Metadata,
  METADATA_BYTES_MAX,
  MetadataWriter,
  readMetadata,
} from "./metadata.ts";
