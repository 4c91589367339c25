import { nameList } from "../../../lib/base/mod.ts";
import { losesBackupKey } from "../../../lib/deploy/rollout/mod.ts";
import { BACKUP_KEY_SECRET } from "../../../lib/project/package/mod.ts";
import { type AgentClient, ignoreOlderServer } from "../../../lib/service/agent_client/mod.ts";
import { confirm } from "../../terminal/confirm.ts";

/** Asks before `cell rm` deletes the key of a backup. Throws like `confirm`. */
export async function confirmKeyRemoval(
  agent: AgentClient,
  service: string,
  isConfirmed: boolean | undefined,
): Promise<void> {
  if (!await losesBackupKey(agent, service)) return;
  await confirm(
    `The secret ${BACKUP_KEY_SECRET} of ${service} will be deleted. Without your own copy of it, nobody can restore the backup.\n` +
      `A later deploy needs that key, too. To keep it in the cluster: cell stop ${service}`,
    isConfirmed,
  );
}

/** Asks before `cell rm` deletes the last copy of a generated secret. `others` are removed too. Throws like `confirm`. */
export async function confirmSecretLoss(
  agent: AgentClient,
  service: string,
  others: readonly string[],
  isConfirmed: boolean | undefined,
): Promise<void> {
  if (isConfirmed) return;
  const lost = await agent.secretsLostWith(service, [...others]).catch(ignoreOlderServer) ?? [];
  if (lost.length === 0) return;
  await confirm(
    `The generated ${
      nameList(lost)
    } of ${service} will be deleted. The application's files stay, and may then be unusable.\n` +
      `Unless they have a backup, first save the output of: cell exec ${service} -- printenv ${lost.join(" ")}`,
    false,
  );
}
