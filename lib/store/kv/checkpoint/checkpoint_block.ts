/**
 * A checkpoint is its form (4 bytes, the last one its version), and blocks: the length of what follows (u32), a checksum
 * of it (u32), and records, each whole, that begin with their kind (u8). The records come in this order:
 *
 *     head     0  index, revision, first revision of the history, and the three settings (u64 each)
 *     rule     1  as in a command
 *     lease    2  lease u64, time in milliseconds u64, owner behind its length (u8)
 *     entry    3  as in an answer, in the order of keys
 *     change   4  revision u64, key; then for its entry and for the one before it, how it is given (u8), and the entry
 *                 if that is 2
 *     session  5  session u64, caller behind its length (u8), lease u64, first open request u64
 *     answer   6  of the last session: number of the request u64, the answer
 *     end      7  number of the records before u64
 */
export const RECORDS = ["head", "rule", "lease", "entry", "change", "session", "answer", "end"] as const;

/**
 * How a change gives an entry. "none": there is none. "known": for the new entry, that it is the current one of its key;
 * for the one before, that the last change of this key has it. So a history costs little where values are not replaced.
 */
export const GIVEN = ["none", "known", "written"] as const;

/** "ckv" and the version. A change of the form gets the next one, and the loader goes on reading the old ones. */
export const FORM: Uint8Array = Uint8Array.of(0x63, 0x6b, 0x76, 1);
/** Length and checksum. */
export const BLOCK_HEADER_BYTES = 8;

const PRIME = 0x01000193;

/**
 * A checksum (FNV-1a, by words of 32 bits and then by bytes): a change within one word is always noticed, others nearly
 * always. It is there against accidents.
 */
export function checksumOf(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const wordsEnd = bytes.length & ~3;
  let sum = 0x811c9dc5 | 0;
  for (let at = 0; at < wordsEnd; at += 4) sum = Math.imul(sum ^ view.getInt32(at, true), PRIME);
  for (let at = wordsEnd; at < bytes.length; at++) sum = Math.imul(sum ^ bytes[at]!, PRIME);
  return sum >>> 0;
}
