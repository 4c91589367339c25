/**
 * The catalog: which instances there are on all nodes, known to every node. So finding one is a look-up in memory, and
 * works while half of the network is away. The catalog has no I/O, no clock and no keys of its own: time and bytes
 * come in, what is to be sent comes out, and signing and verifying are functions that it is given.
 *
 * **Each node writes its own entries.** A node owns the entries of its instances and signs each. With one writer per
 * entry, merging needs no agreement, and a member that lies can lie about itself only. An old entry costs little: a
 * call to an instance that is gone has not been started and goes to the next one. A node cannot sign that another node
 * is dead; membership says that. The catalog hides the entries of a node that is gone, and forgets them an hour
 * later. A node that comes back unchanged is visible again at once.
 *
 * **Records.** A record says that an instance is there, or that there is none any more (a tombstone). Of two records
 * the one with the greater version is kept, and of two with the same version the one with the greater bytes. That is a
 * last-writer-wins register for each instance (Shapiro, Preguiça, Baquero, Zawirski 2011), in which order and
 * repetition do not matter.
 *
 * **Versions** are a hybrid logical clock (Kulkarni et al. 2014): the wall clock, or one more than the last version
 * where the clock is not above it. So an owner that restarts is above its previous run, and a tombstone's version says
 * how old it is. Versions more than a day ahead of the clock are refused, so the owner can always get above an accepted
 * one.
 *
 * **An update travels in two ways.** `put` and `remove` give a broadcast, which each node passes on if it was new to it: that
 * takes seconds, with some loss. Now and then two nodes compare what they have (anti-entropy, Demers et al. 1987).
 * First come hashes of each owner's records, 25 bytes each; then, for owners that differ, the list of versions; then
 * only the records that one of the two lacks. Equal catalogs exchange one digest and nothing else. Nothing is sent of
 * owners that are gone, or two nodes would keep a dead node's entries alive between them. Each message has at most 128
 * KiB. A driver carries it in two requests:
 *
 *     asks:    first = digest()                                  answers: merge(first), reply diff(first)
 *     asks:    merge(reply), second = diff(reply)                answers: merge(second), reply diff(second)
 *     asks:    merge(reply)                                      and again at once where hasMore(reply)
 *
 * An empty message ends the round. Both sides broadcast what `merge`, `receive` and `tick` return.
 *
 * **Removed entries stay removed** while their tombstone is known: two hours, by the time in its version, so that all
 * nodes forget it together and none hands it back. A node that slept longer may bring an old entry back. The entry
 * reaches its owner, which buries it again above that version. The same corrects entries that an owner does not know
 * from its run before a restart. Of a dead owner nothing can be corrected, and nothing is shown.
 *
 * **Load** is coarse and changes all the time. It is published when it is an eighth of the scale (`LOAD_STEP`) away from
 * the published value. That is a distance, not a border, so a wavering load says nothing. It is published at most every
 * ten seconds; a later `tick` publishes what was held back, as it is then.
 *
 * **Invariants**
 * - All nodes that have seen the same records see the same instances. All live nodes that push and pull agree, whatever
 *   was lost, doubled, reordered, parted or restarted (convergence.test.ts, with clocks that are minutes apart).
 * - Nothing from outside throws. Refusals are counted by reason, and what somebody should know is reported once.
 * - A node that floods the catalog pushes out its own oldest entries (`entriesPerOwnerMax`). When all is full, the
 *   owner with most entries makes way for the one with fewer, nodes that are gone first. All nodes keep the same
 *   entries, except that a node's own always have their place in its own catalog.
 * - A look-up takes as long as its result is long. A signature is verified only when every cheaper check has passed.
 *
 * `docs/internals/decisions/0028-each-node-writes-its-own-catalog-entries.md` has the alternatives.
 *
 * **Figures**, 1,000 nodes with 10 instances each, on two cores that other work kept busy five times over (`bun
 * lib/cluster/gossip/catalog/testing/benchmark.ts`): 9.3 MB; a digest of 25,037 bytes, made in 0.1 to 0.25 ms; a record taken in
 * 80 to 115 µs with its Ed25519 signature; a service's 1,000 instances found in 2 to 5 µs; a node without anything gets
 * all in 11 rounds, 1.5 MB and 0.8 to 2 s. A catalog of 100,000 entries (`benchmark.ts 100 1000`) has 96 MB of heap.
 */
export { Catalog, type Item } from "./catalog.ts";
export { type CatalogEntry, type Health, LOAD_MAX, type OwnEntry } from "./instance_entry.ts";
export type { CatalogOptions } from "./catalog_options.ts";
export { hasMore, SYNC_BYTES_MAX } from "./sync_message.ts";
export type { Refusal } from "./catalog_counters.ts";
