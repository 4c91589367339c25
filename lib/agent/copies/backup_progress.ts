/** Says how far the cluster's backup has come with each folder of this node. */
import type { BackupStatus, FolderProgress } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { backupFindings } from "./backup_findings.ts";
import { DOWN_MS } from "./backups.ts";
import type { LocalCopy } from "./data_status.ts";
import type { StoppedData } from "./stopped_data.ts";
import type { WantedFolder } from "./uncopied_folders.ts";

const NO_OWNER = "waits for this node to own the stopped service's data. See cell health --all";

/** The progress of a copy, if this node has to back it up to the cluster's place. */
export function progressOfCopy(copy: LocalCopy, stopped: ReturnType<StoppedData["review"]>): FolderProgress[] {
  const { service, replica, settings } = copy;
  if (stopped?.isStored) return [{ service, completeAt: new Date(), problem: null }];
  const backup = replica.owner !== undefined && settings()?.backup === undefined ? copy.backup() : null;
  if (backup !== null) return [{ service, completeAt: backup.completeAt, problem: backup.problem }];
  return stopped === undefined
    ? []
    : [{ service, completeAt: null, problem: stopped.waitedMs > DOWN_MS ? NO_OWNER : null }];
}

/** The progress of a folder without copies. */
export function progressOfFolder({ service, hostPath, backup, problem }: WantedFolder): FolderProgress {
  const { completeAt = null, problem: ofBackup = null }: Partial<BackupStatus> = backup?.status ?? {};
  return {
    service,
    ...hostPath && { hostPath },
    completeAt,
    problem: problem === undefined ? ofBackup : `fails: ${problem}`,
  };
}

/** The findings about a folder without copies. */
export function folderFindings({ service, hostPath, backup, problem }: WantedFolder): KnownFinding[] {
  const findings: KnownFinding[] = problem === undefined
    ? backupFindings(service, backup?.status ?? null)
    : [{ code: "backup-down", service, text: `its backup fails: ${problem}` }];
  return hostPath === undefined
    ? findings
    : findings.map((one) => ({ ...one, subject: hostPath, text: `${hostPath}: ${one.text}` }));
}
