/**
 * One running member of the store. `StoreMember` is its interface for the role's services. `MemberLifecycle` finds the
 * store that the member belongs to (`StoreDiscovery`), and opens its replica. `diagnose_outage.ts` explains why a
 * member cannot serve.
 *
 * **Members find each other** as instances of one service: local instances by their locks, remote instances through the
 * catalog (`member_links.ts`). Each instance reports its member id, so no addresses have to be stored. Raft messages
 * are streamed in one long-lived call (`raft_message_stream.ts`), which needs the service's certificate over the
 * network.
 *
 * **A member waits out disk errors.** If its disk is full or fails, the process keeps running and reopens its log every
 * two seconds. If it exited, the node agent would wait up to 30 seconds between restarts. That suits a buggy service,
 * but is too long for a store whose majority is waiting for disk space. Reopening is safe, because it does exactly what
 * a new process would do.
 *
 * **A backup cannot resume as a member.** An old copy of a log lacks later votes and acknowledged writes. So the files
 * that identify the member and the store end in ".here", which backups exclude. A log without these files is only data
 * (`restored_backup.ts`): it is deleted if other members have the store, and otherwise becomes a new store.
 *
 * **One store per cluster** (`conflicting_stores.ts`). Machines that each have a store may join one cluster. All nodes
 * then choose the same store by name (`../identity/group_name.ts`). The other stores refuse clients from then on, and
 * keep their data until an operator removes them. Choosing the larger store was rejected, because sizes change as
 * clients write. So was merging, because conflicting values cannot be resolved.
 *
 * **A successor** replaces a store that has lost its majority (`write_successor.ts`). It is a new group with one
 * member, and has a name that all nodes prefer. A member of the old store that finds the successor moves its own log
 * aside and joins as a new member. That is how the other survivors follow, and the lost members if they return. After
 * its node starts, a member that cannot reach all voters sends nothing until its agent has heard from the cluster.
 * Otherwise a returning majority of the old store would serve clients before it found the successor. Forcing a new
 * configuration onto the old log, as etcd's `--force-new-cluster` and Consul's `peers.json` do, was rejected: the old
 * majority would then be the same group, with different entries at the same indexes.
 *
 * **Stale reads wait for a first catch-up.** A member that has just started does not know how much of its log is
 * committed, and could look empty. It answers stale reads only after it has heard from a majority once.
 */
export { answerByMs, assertAdmin, assertMemberCalls, callerName } from "./caller_checks.ts";
export type { ExitKind } from "./member_lifecycle.ts";
export { INTERRUPTED_RESTORE, NO_STORE } from "./store_discovery.ts";
export { RECOVERY_WAIT_MS, StoreMember } from "./store_member.ts";
export { writeSuccessor } from "./write_successor.ts";
