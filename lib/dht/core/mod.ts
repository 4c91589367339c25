/**
 * Kademlia (Maymounkov and Mazières, 2002) in the dialect of BitTorrent's Mainline DHT, without I/O. A `DhtNode` takes packets
 * and the time, and hands packets to its `DhtWorld`. The same code runs behind a socket and, ten thousand times, in the
 * simulator.
 *
 *     wire       binary_string  bencode  krpc  compact_address              BEP 3, 5, 32, 43
 *     ids        xor_distance  secure_node_id  external_address_votes       BEP 42
 *     routing    routing_table  table_refresher  pending_queries
 *     asking     iterative_lookup  lookup_gaps  item_and_peer_search  send_put_and_announce  republisher
 *     answering  query_server  write_tokens  item_store  peer_store  rate_limits    BEP 44, 51
 *
 * **One node is one socket.** It has its own id, table, tokens and stores (BEP 45). A machine with IPv4 and IPv6 runs two,
 * which know each other only to answer `want` and to share a bootstrap node.
 *
 * **Twenty copies, answers of eight.** Buckets and stores hold 20 nodes, but answers name 8, as everybody else's do. So a lookup
 * has to ask around its target to find the others (`lookup_gaps.ts`). That is also how it gets past 19 dead storing nodes.
 *
 * **Nothing is believed for free.** A node enters the table only by answering. A write needs a token. An item counts only with
 * its hash or signature. A node on the internet cannot name private addresses.
 *
 * **Invariants.** No packet makes `receive` throw. Every table, store and lookup has a named bound. Every lookup and write ends,
 * and calls back once. A packet is answered by at most one packet, and by a ping if its sender would get a place in the table.
 */
export { type Bencode, decodeBencode, encodeBencode } from "./bencode.ts";
export { type Binary, fromHex, randomBinary, toBinary, toBytes, toHex } from "./binary_string.ts";
export { type Address, addressText, familyOf, hostOf, packAddress, portOf, scopeOf } from "./compact_address.ts";
export { LOOKUP_BOUNDS_MS } from "./dht_counters.ts";
export {
  type Cryptography,
  type Item,
  itemFields,
  type MutableItem,
  nextSeq,
  SEQ_MAX,
  signedBytes,
  targetOf,
  VALUE_BYTES_MAX,
} from "./dht_item.ts";
export { DhtNode } from "./dht_node.ts";
export type { DhtOptions, Limited } from "./dht_options.ts";
export { type Id, ID_BYTES, sharedBits } from "./xor_distance.ts";
export {
  findItem,
  findPeers,
  isNewer,
  type ItemRequest,
  type ItemResult,
  type PeersResult,
} from "./item_and_peer_search.ts";
export { announcePeer, putItem, type WriteResult } from "./send_put_and_announce.ts";
export type { LookupEvent, LookupResult } from "./iterative_lookup.ts";
export { contactsIn, decodeKrpc, encodeQuery, stringAt } from "./krpc.ts";
export type { PublishedEntry } from "./republisher.ts";
