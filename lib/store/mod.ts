/**
 * The role `consensus`: a store of keys and values that several machines agree on. `cell deploy consensus` founds it.
 *
 * **From the call to the disk.** `StoreService` and `GroupService` answer the methods that `role_api.ts` declares.
 * `StoreMember` is what they see of the member; `MemberLife` finds the store that it belongs to. `replica/` passes
 * requests to the group, and drives one member: the consensus core (`lib/raft`), the keys and values (`lib/store/kv`) and the
 * disk (`storage/`).
 *
 * **Members find each other** as instances of one service: those of this machine by their locks, others through the catalog
 * (`member_links.ts`). An instance says which member it is, so nobody has to keep addresses. Messages
 * go in one call that lasts (`message_stream.ts`); over the network it needs the certificate of the service.
 *
 * **Founding happens once.** A store begins with one member, always, and all others join it: so two halves of a
 * founding cannot miss each other. On a machine that belongs to no cluster, the first process founds, and a file
 * decides which that is (`store_record.ts`). A node of a cluster never founds by itself, since the others may only be
 * out of reach or not known yet: an operator does, on a node that holds the authority's key (`store_search.ts`), and
 * among several such nodes always on the same one (`founding_node.ts`).
 *
 * **A member goes only when the others can do without it.** `cell rm` and `cell leave` have it removed from the store first, and end
 * nothing if that is refused. Turned down: removing the members of nodes that have said goodbye to the cluster. A machine that is
 * switched off does that, too, and its disk still counts.
 *
 * **A member is its log.** Its name has its node, its folder and a random part (`member_folder.ts`). When the log is
 * gone or damaged, the folder begins anew under another name, learns from the others, and takes the place of the old
 * one. When nobody else has the store, a damaged member waits for an operator: nothing is guessed.
 *
 * **A disk that refuses is waited for.** A member whose disk is full or fails keeps its process, and opens its log anew every two
 * seconds. The node agent tries a process that fails five times in a row only every five minutes: right for a service with a
 * mistake, and too long for a store of which a majority waits for room. Nothing is written twice by that: opening a log again in the
 * same process is what a new process would do.
 *
 * **A backup is no member.** An old copy of a log has forgotten votes and acknowledged writes. So the files that say which member
 * and which store this is end in ".here", and no backup has them. A log without them is only data (`restored_store.ts`): it is
 * dropped where others have the store, and else a new store is made of it. A snapshot becomes a store before any member runs
 * (`snapshot_founding.ts`), since agents write to an empty one at once.
 *
 * **One store for a cluster** (`rivals.ts`). Machines that each have one may join one cluster. All nodes choose the same of the
 * stores by their names (`group_name.ts`). The others answer no clients from then on, and keep their data until an operator ends
 * them. Turned down: the larger store wins, because that changes while clients write; and merging two stores, because nobody can
 * say which of two values counts.
 *
 * **"Stale" is not "empty".** A member that has just started does not know how much of its log is decided. It answers stale reads
 * only after it has heard from a majority once.
 */
export { ConsensusRole } from "./consensus_role.ts";
export { admitStore, settleStore } from "./founding.ts";
export { foundFromSnapshot } from "./snapshot_founding.ts";
