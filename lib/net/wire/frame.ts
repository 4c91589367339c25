/** The size of a frame's header. */
export const HEADER_BYTES = 20;

/** The kinds of frames, stored in byte 4 of the header. */
export const Kind = {
  request: 1,
  response: 2,
  error: 3,
  item: 4,
  end: 5,
  cancel: 6,
  credit: 7,
  ping: 8,
  pong: 9,
  goaway: 10,
  /** Moves a connection into shared memory (lib/shm), and wakes the other side afterwards. */
  upgrade: 11,
} as const;

/** The flags of a frame, stored in byte 5 of the header. */
export const Flag = {
  /** A request's payload begins with a metadata map. */
  metadata: 1,
  /** Marks the sender's last stream item, so that no separate end frame is needed. */
  last: 2,
  /** Reserved; a frame that sets it is refused. */
  compressed: 4,
} as const;

/** One received frame: its header's fields, and its payload as the range [start, end) of `bytes`. */
export interface Frame {
  kind: number;
  flags: number;
  method: number;
  callId: number;
  /** Bytes 12 to 15 of the header, as a little-endian number. */
  low: number;
  /** Bytes 16 to 19 of the header, as a little-endian number. */
  high: number;
  bytes: Uint8Array;
  start: number;
  end: number;
}

/**
 * A reason in bytes 12 to 15 of a client's cancel frame: another instance has answered the call, so the cancellation is
 * not an error.
 */
export const CANCEL_OVERTAKEN = 1;
/** A reason in bytes 12 to 15 of a client's cancel frame: the caller's deadline has passed. */
export const CANCEL_LATE = 2;
