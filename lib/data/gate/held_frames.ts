import { type CellError, certainlyNotStarted, GrowableBuffer } from "../../base/mod.ts";
import { beginFrame, endFrame, type Frame, HEADER_BYTES, Kind, readHeader } from "../../net/wire/mod.ts";
import { readError, Reflection, REFLECTION_FIRST, writeError } from "../../rpc/call_conventions/mod.ts";

const CONTROL_KINDS: ReadonlySet<number> = new Set([Kind.ping, Kind.pong, Kind.credit, Kind.goaway]);

/** The frame that begins at `offset`. Its `bytes` are a view of its header and payload. */
export function frameAt({ bytes }: GrowableBuffer, offset: number): Frame {
  const frame = { kind: 0, flags: 0, method: 0, callId: 0, low: 0, high: 0, bytes, start: HEADER_BYTES, end: 0 };
  frame.end = HEADER_BYTES + readHeader(bytes, offset, frame);
  frame.bytes = bytes.subarray(offset, offset + frame.end);
  return frame;
}

/** Whether a frame may overtake held ones: flow control, reflection, and the refusal of a call that did not start. */
export function revealsNoData({ kind, method, bytes, start, end }: Frame): boolean {
  // An `extend` request prolongs another call's deadline, so it must not overtake that call's request.
  if (kind === Kind.request && method === Reflection.extend) return false;
  if (CONTROL_KINDS.has(kind) || method >= REFLECTION_FIRST) return true;
  return kind === Kind.error && certainlyNotStarted(readError(bytes, start, end));
}

/**
 * Returns the frames that abort the call that a frame belongs to: an error for the client, and a cancel for the server.
 */
export function endingFrames({ method, callId }: Frame, error: CellError): Frame[] {
  const writer = new GrowableBuffer();
  const start = beginFrame(writer, Kind.error, 0, method, callId, 0, 0);
  writeError(writer, error);
  endFrame(writer, start);
  endFrame(writer, beginFrame(writer, Kind.cancel, 0, method, callId, 0, 0));
  return [frameAt(writer, start), frameAt(writer, writer.length - HEADER_BYTES)];
}
