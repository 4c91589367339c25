import { nameList } from "../../lib/base/mod.ts";
import type { ClusterBackupStatus, FolderProgress } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { localTime } from "../options/time.ts";
import { escapeControls } from "../terminal/escape_controls.ts";

/** The status of the cluster's backup, with that of each folder that it covers. */
export interface BackupReport extends ClusterBackupStatus {
  readonly data: readonly (FolderProgress & { readonly node: string })[];
}

/** Null if the cluster has no backup. */
export async function askBackup(agent: AgentClient): Promise<BackupReport | null> {
  const status = await agent.clusterBackup();
  if (!status?.written) return status && { ...status, data: [] };
  const { data = [], ...written } = status.written;
  return { ...status, written, data };
}

/** Describes the cluster's backup, and names what it lacks. */
export function backupLines({ place, node, written, data }: BackupReport): string[] {
  if (written === null) return [escapeControls(`backup: ${node} writes it to ${place}. See cell status --on ${node}`)];
  const { problem, completeAt, uncovered, excluded = [] } = written;
  const state = uncovered.length === 0 ? "is complete" : "is incomplete, and has the rest";
  const behind = data.filter((one) => one.problem !== null || one.completeAt === null);
  return [
    `backup: ${place} ${completeAt === null ? "is not complete yet" : `${state} up to ${localTime(completeAt)}`}`,
    ...problem === null ? behind.map(folderLine) : [`  it ${problem}`],
    ...uncovered.map((what) => `  it lacks ${what}`),
    ...excluded.length === 0 ? [] : [`  you have excluded ${nameList(excluded)}`],
  ].map(escapeControls);
}

function folderLine({ service, hostPath, node, problem }: BackupReport["data"][number]): string {
  const what = hostPath === undefined ? service : `${hostPath} of ${service}`;
  return `  ${what} on ${node}: ${problem === null ? "its first snapshot is being written" : `its backup ${problem}`}`;
}
