/**
 * The catalog lists the service instances of all nodes, and every node has a copy. So finding an instance is a lookup
 * in memory, and works during a partition. The catalog has no I/O, clock or keys of its own: it receives the time and
 * incoming bytes as arguments, returns the bytes to send, and is given functions to sign and verify.
 *
 * **Each node writes its own entries.** A node owns the entries of its instances and signs each entry. With one writer
 * per entry, merging needs no consensus, and a dishonest member can lie only about itself. A stale entry costs little:
 * a call to a vanished instance never starts, and is retried on the next instance. A node cannot sign that another node
 * is dead; the membership protocol decides that. The catalog hides the entries of a node that is gone, and deletes them
 * an hour later. A node that comes back unchanged is visible again at once.
 *
 * **Records.** A record states that an instance exists, or that it was removed (a tombstone). Of two records for an
 * instance, the greater version wins; at equal versions, the greater bytes win. That is a last-writer-wins register for
 * each instance (Shapiro, Preguiça, Baquero, Zawirski 2011), so the order and duplication of records do not matter.
 *
 * **Versions** are a hybrid logical clock (Kulkarni et al. 2014): the wall clock, or the last version plus one if that
 * is greater. So a restarted owner's versions exceed those of its previous run, and a tombstone's version gives its
 * age. Versions more than a day ahead of the clock are rejected, so an owner can always supersede an accepted version.
 *
 * **An update spreads in two ways.** `put` and `remove` return a broadcast, which each node forwards if it is new to
 * that node. That takes seconds, and some broadcasts are lost. So pairs of nodes also compare their catalogs
 * periodically (anti-entropy, Demers et al. 1987). They exchange a hash of each owner's records, 25 bytes each; then
 * the list of versions for the owners that differ; then only the records that either side lacks. Equal catalogs
 * exchange one digest and nothing else. Records of owners that are gone are not sent, or two nodes would keep a dead
 * node's entries alive between them. Each message has at most 128 KiB. A driver runs a round in two requests:
 *
 *     asks:    first = digest()                                  answers: merge(first), reply diff(first)
 *     asks:    merge(reply), second = diff(reply)                answers: merge(second), reply diff(second)
 *     asks:    merge(reply)                                      and again at once where hasMore(reply)
 *
 * An empty message ends the round. Both sides broadcast the items that `merge`, `receive` and `tick` return.
 *
 * **Removed entries stay removed** while their tombstone is kept: two hours from the time in its version, so that all
 * nodes drop it together and none reintroduces it. A node that was away for longer may resurrect an old entry. When
 * that entry reaches its owner, the owner publishes a tombstone with a higher version. The same mechanism removes
 * entries left over from before an owner's restart. A dead owner's entries cannot be corrected, but they are hidden.
 *
 * **Load** is coarse and changes constantly. It is published when it differs from the published value by an eighth of
 * the scale (`LOAD_STEP`). There are no fixed thresholds, so a slightly fluctuating load causes no broadcasts. Load is
 * published at most every ten seconds; a later `tick` publishes the latest delayed value.
 *
 * **Invariants**
 * - Nodes that have seen the same records see the same instances. All live nodes that run anti-entropy converge,
 *   despite loss, duplication, reordering, partitions and restarts (convergence.test.ts, with clocks that are minutes
 *   apart).
 * - Input from other nodes never causes a throw. Rejections are counted by reason, and each warning is reported once.
 * - A node that floods the catalog evicts its own oldest entries (`entriesPerOwnerMax`). When the whole catalog is
 *   full, entries are evicted from nodes that are gone first, then from the owner with the most. All nodes keep the
 *   same entries, except that a node always keeps its own.
 * - A lookup is linear in the size of its result. A signature is verified only after every cheaper check has passed.
 *
 * Turned down: a catalog behind consensus, where a minority could not find its own neighbours; one document per node,
 * which fits no datagram; and Merkle trees, where each level costs a round trip.
 *
 * **Figures** for 1,000 nodes with 10 instances each, on two cores that other work overloaded fivefold (`bun
 * lib/cluster/gossip/catalog/testing/benchmark.ts`): the catalog uses 9.3 MB; a digest has 25,037 bytes and takes 0.1
 * to 0.25 ms; accepting a record takes 80 to 115 µs, including its Ed25519 signature; finding a service's 1,000
 * instances takes 2 to 5 µs; an empty node catches up in 11 rounds, 1.5 MB and 0.8 to 2 s. A catalog of 100,000 entries
 * (`benchmark.ts 100 1000`) uses 96 MB of heap.
 */
export { Catalog, type Item } from "./catalog.ts";
export { type CatalogEntry, type Health, LOAD_MAX, type OwnEntry } from "./instance_entry.ts";
export type { CatalogOptions } from "./catalog_options.ts";
export { hasMore, SYNC_BYTES_MAX } from "./sync_message.ts";
