/**
 * How a store gets its first member (the bootstrap, or founding), and how its members change. `GroupMembership` lets
 * members join and leave and transfers leadership, after the checks of `change_preconditions.ts`.
 *
 * **A store is founded once.** It always begins with one member, and all other members join that one, so a founding
 * cannot split into two groups. On a standalone machine, the first process founds the store, and a file decides which
 * process is first (`../identity/store_id_file.ts`). A cluster node never founds a store by itself, since existing
 * members may be unreachable or not known yet. An operator founds it, on an authority's node
 * (`../member/store_discovery.ts`); with several authorities, that is always the same node
 * (`choose_bootstrap_node.ts`). A snapshot is restored before any member runs (`bootstrap_from_snapshot.ts`), since
 * agents would write to an empty store at once.
 *
 * **A store for `[cell.data]`** is founded by the deploy of such a service (`automatic_hooks.ts`). The store's leader
 * then adds and removes members as an operator would (`automatic_members.ts`), one change at a time and through the
 * log. So no node is special after the founding. Leadership moves to the site of the majority (`leader_placement.ts`).
 *
 * **Recovery** (`recover_store.ts`) needs no authority, since the authority may be among the lost nodes. Two
 * simultaneous recoveries create two successors, and all members switch to the later one. The command only queries
 * members (`member_survey.ts`) and streams a snapshot, so it can be killed at any step. It uses only methods of the
 * released schema, because a new method would change the service's species.
 *
 * **A member is removed only if the others keep a majority.** `cell rm` and `cell leave` first remove the member from
 * the store, and stop nothing if that is refused. Automatically removing the members of nodes that have said goodbye
 * was rejected: a machine that shuts down says goodbye too, and its data is still needed.
 */
export { bootstrapFromSnapshot } from "./bootstrap_from_snapshot.ts";
export { foundAutomaticStore, settledMembers } from "./automatic_hooks.ts";
export { AutomaticMembers, type SendPackage } from "./automatic_members.ts";
export { AUTOMATIC, bootstrapStore } from "./bootstrap_store.ts";
export { admitStore, settleStore } from "./deploy_hooks.ts";
export { GroupMembership } from "./group_membership.ts";
export { LeaderPlacement } from "./leader_placement.ts";
export { recoverStore, type StrandedStore } from "./recover_store.ts";
