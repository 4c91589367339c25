/**
 * Says which member a process is and which store it belongs to. `member_name.ts` and `group_name.ts` make the names,
 * `member_folder.ts` and `store_id_file.ts` keep them on disk, and `local_agent_queries.ts` asks the agent about this
 * node and its cluster.
 *
 * **A member is its log.** Its name has its node, its folder and a random part. When the log is gone or damaged, the
 * folder begins anew under another name, learns from the others, and takes the place of the old one. When nobody else
 * has the store, a damaged member waits for an operator: nothing is guessed.
 *
 * **Fences never fall.** The first store counts its revisions from 0. A store that takes the place of another one, its
 * successor, counts on from the time in microseconds (`known_revision.ts`). Turned down: a fixed step from the revision of the
 * copy, as etcd's `--bump-revision` makes it. Two restores of one snapshot would give the same numbers.
 */
export { chosenGroup, isRecoveryOf, isSuccessor, newGroupName, successorGroupName } from "./group_name.ts";
export { isRecentSuccessor, knownRevision, noteRevision, successorRevision } from "./known_revision.ts";
export { describeLogEnd, isLonger, logEndIn } from "./log_end.ts";
export {
  clusterId,
  hasHeardCluster,
  hasLeftCluster,
  isAlone,
  machineName,
  nodeId,
  nodes,
  wantedInstances,
} from "./local_agent_queries.ts";
export { hasMemberLog, MemberFolder, memberFolders, restoredFolders, switchStore } from "./member_folder.ts";
export { locationOfMember, newMemberName, nodeOfMember } from "./member_name.ts";
export {
  decideStore,
  forgetStore,
  noteFounded,
  noteReplacement,
  readStoreRecord,
  type StoreRecord,
} from "./store_id_file.ts";
export { isUntrustedCaller } from "./untrusted_caller.ts";
export { stageOfCaller } from "./caller_stage.ts";
