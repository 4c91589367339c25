import { nameList, NOT_REACHABLE, toCellError } from "../../lib/base/mod.ts";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import type { ClusterBackupStatus, FolderProgress } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { localTime } from "../options/time.ts";
import { escapeControls } from "../terminal/escape_controls.ts";

/** The status of the cluster's backup, with that of each folder that it covers. */
export interface BackupReport extends ClusterBackupStatus {
  readonly data: readonly (FolderProgress & { readonly node: string })[];
}

/** Null if the cluster has no backup, or the key may not see it. */
export async function askBackup(agent: AgentClient): Promise<BackupReport | null> {
  const status = await agent.clusterBackup().catch((error: unknown) => {
    if (toCellError(error).code === "PERMISSION_DENIED") return null;
    throw error;
  });
  if (!status?.written) return status && { ...status, data: [] };
  const { data = [], ...written } = status.written;
  return { ...status, written, data };
}

/** Describes the cluster's backup, and names what it lacks. */
export function backupLines(report: BackupReport): string[] {
  return [...progressLines(report), ...deputyLines(report)].map(escapeControls);
}

function progressLines({ place, node, written, data, ownFolders }: BackupReport): string[] {
  if (ownFolders !== undefined) {
    return [`backup: ${place} waits for ${node}, which writes it and is ${NOT_REACHABLE}`, ...ownFolders.map(ownLine)];
  }
  if (written === null) return [`backup: ${node} writes it to ${place}. See cell status --on ${node}`];
  const { problem, completeAt, uncovered, excluded = [] } = written;
  const state = uncovered.length === 0 ? "is complete" : "is incomplete, and has the rest";
  const behind = data.filter((one) => one.problem !== null || one.completeAt === null);
  return [
    `backup: ${place} ${completeAt === null ? "is not complete yet" : `${state} up to ${localTime(completeAt)}`}`,
    ...problem === null ? behind.map(folderLine) : [`  it ${problem}`],
    ...uncovered.map((what) => `  it lacks ${what}`),
    ...excluded.length === 0 ? [] : [`  you have excluded ${nameList(excluded)}`],
  ];
}

function deputyLines({ node, deputy }: BackupReport): string[] {
  if (deputy === undefined) return [];
  if (deputy.isActing) return [`  its deputy ${deputy.node} writes it, because ${node} is ${NOT_REACHABLE}`];
  return [`  its deputy ${deputy.node} ${deputy.problem ?? `goes on while ${node} is away`}`];
}

function ownLine(folder: FolderProgress): string {
  const { completeAt } = folder;
  const state = completeAt === null
    ? "no time is known up to which it is complete"
    : `complete up to ${localTime(completeAt)}`;
  return `  ${folderName(folder)} on this node: ${state}`;
}

function folderName({ service, hostPath }: FolderProgress): string {
  if (service === NUCLEUS) return "the event queue";
  return hostPath === undefined ? service : `${hostPath} of ${service}`;
}

function folderLine(folder: BackupReport["data"][number]): string {
  const { node, problem } = folder;
  return `  ${folderName(folder)} on ${node}: its backup ${problem ?? "is starting"}`;
}
