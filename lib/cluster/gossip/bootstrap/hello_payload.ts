const ASKS_BIT = 1;

/** The payload of a hello datagram: whether it asks for a hello in return (1 byte), and the sender's record. */
export interface Hello {
  readonly wantsAnswer: boolean;
  readonly record: Uint8Array;
}

/** Encodes a hello's payload. */
export function encodeHello({ wantsAnswer, record }: Hello): Uint8Array {
  return Uint8Array.of(wantsAnswer ? ASKS_BIT : 0, ...record);
}

/** Decodes a hello, or returns undefined if it is malformed. Does not verify the record. */
export function decodeHello(payload: Uint8Array): Hello | undefined {
  const flags = payload[0];
  if (flags === undefined || (flags & ~ASKS_BIT) !== 0 || payload.length < 2) return undefined;
  return { wantsAnswer: flags === ASKS_BIT, record: payload.subarray(1) };
}
