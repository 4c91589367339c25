import { counted, toCellError } from "../../lib/base/mod.ts";
import { BEHIND_MS_MAX, lackingText } from "../../lib/data/backup/mod.ts";
import type { BackupState } from "../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { formatDuration } from "../options/duration.ts";
import { localTime } from "../options/time.ts";

const NAMED_FILES_MAX = 20;

/** Asks the data's owner about the state of the backup for a time. */
export function askBackupState(agent: AgentClient, service: string, at: Date | undefined): Promise<BackupState> {
  return Array.fromAsync(agent.backupState(service, at)).then(([state]) => state!, ignoreUnreadable);
}

/** A `catch` handler for a state that is absent or damaged. Reading it fails too, and suggests another time. */
export function ignoreUnreadable(error: unknown): BackupState {
  if (!["NOT_FOUND", "DATA_LOSS"].includes(toCellError(error).code)) throw error;
  return { lacking: null, gap: null };
}

/** Says how far a state is before the requested time, if that is more than a backup may lag. */
export function distanceText({ time }: BackupState, at: Date | undefined): string | undefined {
  if (at === undefined || time === undefined) return undefined;
  const distanceMs = at.getTime() - time.getTime();
  if (distanceMs <= BEHIND_MS_MAX) return undefined;
  const distance = formatDuration(distanceMs);
  return `the backup's last change up to ${localTime(at)} is ${distance} earlier, at ${localTime(time)}`;
}

/** Whether a state may lack the writes of more than the time that a backup may lag. */
export function isDeepInGap({ gap }: BackupState, at: Date | undefined): boolean {
  return at !== undefined && gap !== null && at.getTime() - gap.from.getTime() > BEHIND_MS_MAX;
}

/** The warnings about a state of a backup. */
export function stateWarnings({ lacking, gap }: BackupState): string[] {
  const warnings: string[] = [];
  if (gap !== null) {
    warnings.push(
      `the backup has a gap from ${localTime(gap.from)} to ${localTime(gap.to)}, as after a failover or an outage. ` +
        `This state has no writes from that period. For the first state after it: --at ${gap.to.toISOString()}`,
    );
  }
  if (lacking === null || lacking.count === 0) return warnings;
  const files = `${counted(lacking.count, "file")} that Cell could not copy`;
  return [...warnings, `this state lacks the current contents of ${files}: ${lackingText(lacking, NAMED_FILES_MAX)}`];
}
