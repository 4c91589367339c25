import { counted, toCellError } from "../../lib/base/mod.ts";
import { lackingFilesOf, lackingText } from "../../lib/data/backup/mod.ts";
import type { BackupState } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, isTooOld } from "../../lib/service/agent_client/mod.ts";
import { localTime } from "../options/time.ts";

const NAMED_FILES_MAX = 20;

/**
 * Asks the data's owner about the state of the backup for a time. If the backup or the owner is too old to tell, the
 * files that are unprotected now count as lacking.
 */
export async function askBackupState(agent: AgentClient, service: string, at: Date | undefined): Promise<BackupState> {
  const [state] = await Array.fromAsync(agent.backupState(service, at)).catch((error: unknown) =>
    isTooOld(error) ? [] : [ignoreUnreadable(error)]
  );
  return {
    lacking: state?.lacking ?? lackingFilesOf((await agent.dataStatus(service)).owned?.unprotected ?? []),
    gap: state?.gap ?? null,
  };
}

/** A `catch` handler for a state that is absent or damaged. Reading it fails too, and suggests another time. */
export function ignoreUnreadable(error: unknown): BackupState {
  if (!["NOT_FOUND", "DATA_LOSS"].includes(toCellError(error).code)) throw error;
  return { lacking: null, gap: null };
}

/** The warnings about a state of a backup. */
export function stateWarnings({ lacking, gap }: BackupState): string[] {
  const warnings: string[] = [];
  if (gap !== null) {
    warnings.push(
      `the backup has a gap from ${localTime(gap.from)} to ${localTime(gap.to)}, as after a failover. ` +
        `This state has no writes from that period. For the first state after it: --at ${gap.to.toISOString()}`,
    );
  }
  if (lacking === null || lacking.count === 0) return warnings;
  const files = `${counted(lacking.count, "file")} that Cell could not copy`;
  return [...warnings, `this state lacks the current contents of ${files}: ${lackingText(lacking, NAMED_FILES_MAX)}`];
}
