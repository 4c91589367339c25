/**
 * How a store gets its first member (the bootstrap, or founding), and how its members change. `GroupMembership` lets members join
 * and leave and transfers leadership, after the checks of `change_preconditions.ts`.
 *
 * **Founding happens once.** A store begins with one member, always, and all others join it: so two halves of a founding cannot
 * miss each other. On a machine that belongs to no cluster, the first process founds, and a file decides which that is
 * (`../identity/store_id_file.ts`). A node of a cluster never founds by itself, since the others may only be out of reach or not
 * known yet: an operator does, on a node that holds the authority's key (`../member/store_discovery.ts`), and among several such
 * nodes always on the same one (`choose_bootstrap_node.ts`). A snapshot becomes a store before any member runs
 * (`bootstrap_from_snapshot.ts`), since agents write to an empty one at once.
 *
 * **A store for `[cell.data]`** is founded by that deploy (`automatic_hooks.ts`). Its leader then does an operator's work
 * (`automatic_members.ts`), one change at a time and through the log, so no node is special after the founding.
 *
 * **Recovery** (`recover_store.ts`) needs no authority, since that may be among the dead. Two operators who recover at once make
 * two successors, and all members go over to the later one. The command only asks members (`member_survey.ts`) and streams a
 * snapshot, so it can be killed at any step. It uses the methods of the released schema: another method would change the species.
 *
 * **A member goes only when the others can do without it.** `cell rm` and `cell leave` have it removed from the store first,
 * and end nothing if that is refused. Turned down: removing the members of nodes that have said goodbye to the cluster.
 * A machine that is switched off does that, too, and its disk still counts.
 */
export { bootstrapFromSnapshot, loadSnapshot } from "./bootstrap_from_snapshot.ts";
export { foundAutomaticStore, settledMembers } from "./automatic_hooks.ts";
export { AutomaticMembers, type SendPackage } from "./automatic_members.ts";
export { AUTOMATIC, bootstrapStore } from "./bootstrap_store.ts";
export { admitStore, settleStore } from "./deploy_hooks.ts";
export { GroupMembership } from "./group_membership.ts";
export { recoverStore, type StrandedStore } from "./recover_store.ts";
