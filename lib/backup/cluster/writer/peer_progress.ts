import { CellError, MIB } from "../../../base/mod.ts";
import type { PeerApi } from "../../../cluster/peer_api/mod.ts";
import type { FolderProgress } from "../../../service/agent_api/mod.ts";

/** The bounds of one node's answer. Without them, a faulty node could exhaust the writer's memory. */
const ANSWER_MAX = { folders: 10_000, characters: 4 * MIB };

/** Reads another node's answer. Throws RESOURCE_EXHAUSTED if it is too long. */
export async function readProgress(told: ReturnType<PeerApi["backupProgress"]>): Promise<FolderProgress[]> {
  const folders: FolderProgress[] = [];
  let characters = 0;
  for await (const { service, hostPath, completeAtMs, problem, isOutsideVolumes } of told) {
    characters += hostPath.length + problem.length;
    if (folders.length === ANSWER_MAX.folders || characters > ANSWER_MAX.characters) {
      throw new CellError("RESOURCE_EXHAUSTED", "its answer is too long");
    }
    // The node's clock may be ahead, even beyond the last valid date.
    const completeAt = completeAtMs === 0 ? null : new Date(Math.min(completeAtMs, Date.now()));
    const name = { service, ...hostPath !== "" && { hostPath }, ...isOutsideVolumes && { isOutsideVolumes } };
    folders.push({ ...name, completeAt, problem: problem || null });
  }
  return folders;
}
