/**
 * The replicated store: keys and values that several machines agree on. It runs as the role `consensus`
 * (`ConsensusRole`), whose methods `role_api.ts` declares. `cell deploy consensus` founds it, and so does the deploy of
 * a service with `[cell.data]`.
 *
 *     kv/          the state machine: keys, transactions, leases, watches and permissions, without I/O
 *     storage/     the disk of one member: its log and its checkpoints
 *     replica/     drives the consensus core (`lib/raft`), `kv/` and `storage/`, and passes requests to the group
 *     identity/    the names of members and stores, and the files that keep them
 *     member/      one running member: its lifecycle, and its links to the others
 *     membership/  founding a store; joining, leaving and transfers of leadership
 *     service/     answers the role's methods
 *     client/      the client for commands and agents, which hides the failure of a member
 *
 * **From the call to the disk.** `service/` takes a call and gives it to the `StoreMember` of `member/`. Its replica
 * has the group agree on the command, writes it to `storage/` and applies it to `kv/`.
 */
export { ConsensusRole } from "./consensus_role.ts";
export {
  admitStore,
  bootstrapFromSnapshot,
  foundAutomaticStore,
  recoverStore,
  settledMembers,
  settleStore,
  type StrandedStore,
} from "./membership/mod.ts";
