/**
 * Values on top of the protocol's items. `value_encoding.ts` makes items of a value, in chunks if it is large.
 * `ValueWriter` stores them, `ValueReader` finds them, and `RepublishList` keeps the list that this node republishes.
 *
 * **A key belongs to its author.** `put KEY` writes a mutable item of BEP 44 under the author's public key, with the SHA-1 of
 * KEY as its salt. Two authors of one KEY have two values. A reader that names no author is led to them by a list that anybody
 * can write (`key_author_list.ts`). A short text is stored as it is, so other programs read it.
 *
 * **Nothing can be deleted** from other people's nodes. A value ends when a tombstone with a higher sequence number takes its
 * place, or two hours after its node has stopped republishing it.
 */
export { RepublishList } from "./republish_list.ts";
export { hashIn, type ItemLocation, locationOf, ValueReader } from "./value_reader.ts";
export { copiesOf, ttlMsOf, ValueWriter } from "./value_writer.ts";
