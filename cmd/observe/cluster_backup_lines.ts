import { answerWithin, SECOND, toCellError } from "../../lib/base/mod.ts";
import type { ClusterBackupStatus } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToOwner } from "../../lib/service/agent_client/mod.ts";
import { localTime } from "../options/time.ts";
import { escapeControls } from "../terminal/escape_controls.ts";

const ANSWER_MS_MAX = 3 * SECOND;

/** How far the backup of one service's data has come, according to its owner. */
export interface DataProgress {
  readonly service: string;
  readonly completeAt: Date | null;
  /** Why the backup lacks recent writes; null if it has them. */
  readonly problem: string | null;
}

/** The status of the cluster's backup, with that of each running service that it covers. */
export interface BackupReport extends ClusterBackupStatus {
  readonly data: readonly DataProgress[];
}

/** Null if the cluster has no backup. `onGaps` hears of each service whose owner does not answer. */
export async function askBackup(
  agent: AgentClient,
  onGaps?: (gaps: string[]) => void,
): Promise<BackupReport | null> {
  const status = await agent.clusterBackup();
  if (!status) return status;
  const data = await Promise.all((status.written?.services ?? []).map(async (service) => {
    if ((await agent.kept(service))?.isStopped) return [];
    const asked = askOwner(service, status.place).catch((error: unknown) => toCellError(error).message);
    const answer = await answerWithin(asked, ANSWER_MS_MAX) ?? "its owner does not answer";
    if (typeof answer !== "string") return [answer];
    onGaps?.([`the state of the backup of ${service} is unknown`]);
    return [{ service, completeAt: null, problem: answer }];
  }));
  return { ...status, data: data.flat() };
}

/** Describes the cluster's backup, and names what it lacks. */
export function backupLines({ place, node, written, data }: BackupReport): string[] {
  if (written === null) return [escapeControls(`backup: ${node} writes it to ${place}. See cell status --on ${node}`)];
  const { problem, completeAt, uncovered } = written;
  const behind = data.filter((one) => one.problem !== null);
  const times = [completeAt, ...data.map((one) => one.completeAt)].map((time) => time?.getTime() ?? NaN);
  const oldestMs = Math.min(...times);
  const progress = Number.isNaN(oldestMs)
    ? "is not complete yet"
    : `is complete up to ${localTime(new Date(oldestMs))}`;
  return [
    `backup: ${place} ${problem ?? progress}`,
    ...problem === null ? behind.map((one) => `  ${one.service}: ${one.problem}`) : [],
    ...uncovered.map((what) => `  it lacks ${what}`),
  ].map(escapeControls);
}

async function askOwner(service: string, place: string): Promise<DataProgress> {
  await using owner = await connectToOwner(service);
  const { node, owned } = await owner.dataStatus(service);
  // The other nodes know only the beginning of a long place.
  if (!owned?.backup || !place.startsWith(owned.backup.place.replace(/(?:…|\.\.\.)$/, ""))) {
    return { service, completeAt: null, problem: `its owner ${node} does not write this backup` };
  }
  const { completeAt, problem } = owned.backup;
  const lag = completeAt === null ? "its first snapshot is being written" : null;
  return { service, completeAt, problem: problem === null ? lag : `its backup ${problem}` };
}
