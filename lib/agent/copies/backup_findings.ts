import type { BackupStatus } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { lackingProblem } from "./backups.ts";

/** The findings about the continuous backup of a service's data. */
export function backupFindings(service: string, backup: BackupStatus | null): KnownFinding[] {
  const findings: KnownFinding[] = [];
  if (backup?.problem && !backup.lacking?.isOnlyProblem) {
    const code = backup.isDown ? "backup-down" : "backup-failing";
    findings.push({ code, service, text: `its backup in ${backup.place} ${backup.problem}` });
  }
  if (backup?.lacking) {
    const text = `its backup in ${backup.place} ${lackingProblem(backup.lacking)}`;
    findings.push({ code: "backup-incomplete", service, text });
  }
  return findings;
}
