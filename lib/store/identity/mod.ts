/**
 * Determines which store member a process is, and which store it belongs to. `member_name.ts` and `group_name.ts`
 * create the names, `member_folder.ts` and `store_id_file.ts` keep them on disk, and `local_agent_queries.ts` asks the
 * agent about this node and its cluster.
 *
 * **A member's identity is tied to its log.** Its name consists of its node, its folder and a random part. If the log
 * is lost or damaged, the process starts again under a new name, catches up from the other members, and replaces the
 * old member. If no other member has the data, a damaged member waits for an operator.
 *
 * **Fencing tokens never decrease.** The first store counts its revisions from 0. A store that replaces another store,
 * its successor, continues from the time in microseconds (`known_revision.ts`). A fixed jump from the copy's revision,
 * like etcd's `--bump-revision`, was rejected: two restores of one snapshot would reuse the same numbers.
 */
export { chosenGroup, isRecoveryOf, isSuccessor, newGroupName, successorGroupName } from "./group_name.ts";
export { isRecentSuccessor, knownRevision, noteRevision, successorRevision } from "./known_revision.ts";
export { isLonger } from "./log_end.ts";
export * from "./local_agent_queries.ts";
export { hasMemberLog, MemberFolder, memberFolders, restoredFolders, switchStore } from "./member_folder.ts";
export { locationOfMember, newMemberName, nodeOfMember } from "./member_name.ts";
export {
  decideStore,
  forgetStore,
  noteReplacement,
  readStoreRecord,
  replaceStore,
  type StoreRecord,
} from "./store_id_file.ts";
export { isUntrustedCaller } from "./untrusted_caller.ts";
export { stageOfCaller } from "./caller_stage.ts";
