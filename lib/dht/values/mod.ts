/**
 * Stores values as items of the DHT protocol. `value_encoding.ts` converts a value to items, in chunks if it is large.
 * `ValueWriter` stores them, `ValueReader` finds them, and `RepublishList` tracks the items that this node republishes.
 *
 * **A key belongs to its author.** `put KEY` writes a mutable item (BEP 44) under the author's public key, with the
 * SHA-1 of KEY as its salt. So two authors who write the same KEY create two separate values. A reader that specifies
 * no author finds the authors in a list that anybody can write (`key_author_list.ts`). A short text is stored
 * unchanged, so other programs can read it.
 *
 * **Nothing can be deleted** from other people's nodes. A value disappears when a tombstone with a higher sequence
 * number replaces it, or two hours after its node stops republishing it.
 */
export { RepublishList } from "./republish_list.ts";
export { hashIn, type ItemLocation, locationOf, ValueReader } from "./value_reader.ts";
export { copiesOf, ttlMsOf, ValueWriter } from "./value_writer.ts";
