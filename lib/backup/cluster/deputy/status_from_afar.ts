import { answerWithin, NOT_REACHABLE, SECOND, toCellError } from "../../../base/mod.ts";
import type { ClusterBackupStatus } from "../../../service/agent_api/mod.ts";
import { activeNodeOf, type Announcement } from "../announcement.ts";
import type { SurveyedNode, Written } from "../writer/mod.ts";

/** The deputy itself waits two seconds for the other nodes. */
const ANSWER_MS_MAX = 4 * SECOND;

/**
 * The status on a node that is not the writer. While the writer is away, it is the deputy's, or else has this node's own
 * folders. `writtenHere` answers if this node is the deputy.
 */
export async function statusFromAfar(
  { cluster, fleet, progress }: SurveyedNode,
  announced: Announcement,
  writtenHere: () => Promise<Written>,
): Promise<ClusterBackupStatus> {
  const nameOf = (id: string): string => fleet.view?.node(id)?.name ?? id;
  const status = { place: announced.place, node: nameOf(announced.node), written: null };
  const deputy = announced.deputy && { node: nameOf(announced.deputy.node), isActing: false, problem: null };
  if (fleet.view?.node(announced.node)?.isLive) return { ...status, ...deputy && { deputy } };
  if (deputy === undefined) return { ...status, ownFolders: await progress() };
  const active = activeNodeOf(fleet, announced);
  const ask = async (): Promise<Written | undefined> => {
    if (active === announced.node) return undefined;
    if (active === fleet.view?.self.id) return await writtenHere();
    const json = await cluster.networkFor("asking the backup's deputy").remoteNodes.agentOf(active)
      .backupDeputyStatus();
    return JSON.parse(json, (key, value) => key === "completeAt" && value !== null ? new Date(value) : value);
  };
  const answer = await answerWithin(ask().catch((error: unknown) => toCellError(error).message), ANSWER_MS_MAX);
  if (typeof answer === "object") return { ...status, written: answer, deputy: { ...deputy, isActing: true } };
  const problem = answer === undefined ? `is ${NOT_REACHABLE}` : `does not tell: ${answer}`;
  return { ...status, deputy: { ...deputy, problem }, ownFolders: await progress() };
}
