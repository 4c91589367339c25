/**
 * One running member. `StoreMember` is what the services see of it. `MemberLifecycle` finds the store that it belongs to
 * (`StoreDiscovery`), and opens its replica. `diagnose_outage.ts` says why a member does not answer.
 *
 * **Members find each other** as instances of one service: those of this machine by their locks, others through the catalog
 * (`member_links.ts`). An instance says which member it is, so nobody has to keep addresses. Messages go in one call that lasts
 * (`raft_message_stream.ts`); over the network it needs the certificate of the service.
 *
 * **A disk that refuses is waited for.** A member whose disk is full or fails keeps its process, and opens its log anew every two
 * seconds. The node agent tries a process that fails five times in a row only every five minutes: right for a service with a
 * mistake, and too long for a store of which a majority waits for disk space. Nothing is written twice by that: opening
 * a log again in the same process is what a new process would do.
 *
 * **A backup is no member.** An old copy of a log has forgotten votes and acknowledged writes. So the files that say which member
 * and which store this is end in ".here", and no backup has them. A log without them is only data (`restored_backup.ts`): it is
 * dropped where others have the store, and else a new store is made of it.
 *
 * **One store for a cluster** (`conflicting_stores.ts`). Machines that each have one may join one cluster. All nodes
 * choose the same of the stores by their names (`../identity/group_name.ts`). The others answer no clients from then
 * on, and keep their data until an operator ends them. Turned down: the larger store wins, because that changes while
 * clients write; and merging two stores, because nobody can say which of two values counts.
 *
 * **A successor** takes the place of a store that has lost its majority (`write_successor.ts`). It is a new group with one member
 * and a name that all nodes prefer. A member of the old store that meets it puts its log aside and joins as a new member. That is
 * how the other survivors follow, and the lost members if they come back. After the start of its node, a member that cannot reach
 * all voters sends nothing until its agent has heard the cluster. Otherwise a lost majority that comes back would answer clients
 * before it meets the successor. Turned
 * down: forcing a new configuration on the old log, as etcd's `--force-new-cluster` and Consul's `peers.json` do. The old majority
 * would then be the same group, with other entries at the same indexes.
 *
 * **"Stale" is not "empty".** A member that has just started does not know how much of its log is decided. It answers stale reads
 * only after it has heard from a majority once.
 */
export { answerByMs, assertAdmin, assertMemberCalls, callerName } from "./caller_checks.ts";
export type { ExitKind } from "./member_lifecycle.ts";
export { INTERRUPTED_RESTORE, NO_STORE } from "./store_discovery.ts";
export { RECOVERY_WAIT_MS, StoreMember } from "./store_member.ts";
export { writeSuccessor } from "./write_successor.ts";
