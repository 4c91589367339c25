/**
 * Kademlia (Maymounkov and Mazières, 2002) in the dialect of BitTorrent's Mainline DHT, without I/O. A `DhtNode`
 * receives packets and the time as arguments, and sends packets through its `DhtWorld`. The same code runs on a real
 * socket and as ten thousand nodes in the simulator.
 *
 *     wire       binary_string  bencode  krpc  compact_address              BEP 3, 5, 32, 43
 *     ids        xor_distance  secure_node_id  external_address_votes       BEP 42
 *     routing    routing_table  table_refresher  pending_queries
 *     asking     iterative_lookup  lookup_gaps  item_and_peer_search  send_put_and_announce  republisher
 *     answering  query_server  write_tokens  item_store  peer_store  rate_limits    BEP 44, 51
 *
 * **One node per socket.** Each node has its own id, table, tokens and stores (BEP 45). A machine with IPv4 and IPv6
 * runs two nodes, which cooperate only to answer `want` and to share a bootstrap node.
 *
 * **Twenty copies, eight nodes per answer.** A bucket holds 20 nodes and an item is stored on 20, but an answer lists
 * only 8, as in other implementations. So a lookup has to query ids around its target to find the rest
 * (`lookup_gaps.ts`). That also lets it find an item when 19 of its storing nodes are dead.
 *
 * **Everything is verified.** A node enters the routing table only by answering a query. A write needs a token. An item
 * is accepted only if its hash or signature matches. Private addresses reported by a node on the internet are ignored.
 *
 * **Invariants.** No packet makes `receive` throw. Every table, store and lookup has a named bound. Every lookup and
 * write ends, and calls back once. A packet gets at most one response, plus a ping if the routing table has room for
 * its sender.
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
