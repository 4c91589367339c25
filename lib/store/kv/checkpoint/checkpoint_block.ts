/**
 * A checkpoint consists of `FORM` (4 bytes, ending with the version), and blocks. A block has its length (u32), a
 * checksum (u32), and whole records, each starting with its kind (u8). The records are in this order:
 *
 *     head     0  index, revision, first revision of the history, and the three limits of `Settings` (u64 each)
 *     rule     1  an access rule, encoded by `writeRule`
 *     lease    2  lease u64, time in milliseconds u64, owner prefixed by its length (u8)
 *     entry    3  a key with its value, encoded by `writeEntry`; sorted by key
 *     change   4  revision u64, key; then for the new and the previous entry, a tag (u8, see `GIVEN`), and the
 *                 entry itself if the tag is 2 ("written")
 *     session  5  session u64, caller prefixed by its length (u8), lease u64, first open request u64
 *     answer   6  for the preceding session: number of the request u64, the answer
 *     end      7  number of preceding records u64
 */
export const RECORDS = ["head", "rule", "lease", "entry", "change", "session", "answer", "end"] as const;

/**
 * How a change record encodes an entry. "none": there is no entry. "written": in full. "known": omitted, because a new
 * entry equals the key's current entry, or a previous entry is in the key's preceding change. So the history is small
 * if values are rarely replaced.
 */
export const GIVEN = ["none", "known", "written"] as const;

/**
 * A checkpoint's magic bytes: "ckv" and the format version. A format change increments the version, and the loader must
 * keep reading old versions.
 */
export const FORM: Uint8Array = Uint8Array.of(0x63, 0x6b, 0x76, 1);
/** The size of a block's header: length and checksum. */
export const BLOCK_HEADER_BYTES = 8;

const PRIME = 0x01000193;

/**
 * Returns a checksum against accidental damage: FNV-1a over 32-bit words, then over the remaining bytes. It detects any
 * change within one word, and nearly all others.
 */
export function checksumOf(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const wordsEnd = bytes.length & ~3;
  let sum = 0x811c9dc5 | 0;
  for (let at = 0; at < wordsEnd; at += 4) sum = Math.imul(sum ^ view.getInt32(at, true), PRIME);
  for (let at = wordsEnd; at < bytes.length; at++) sum = Math.imul(sum ^ bytes[at]!, PRIME);
  return sum >>> 0;
}
