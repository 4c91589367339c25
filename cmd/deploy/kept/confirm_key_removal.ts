import { nameList } from "../../../lib/base/mod.ts";
import { losesBackupKey } from "../../../lib/deploy/rollout/mod.ts";
import { retainSecrets } from "../../../lib/deploy/secrets/mod.ts";
import { BACKUP_KEY_SECRET } from "../../../lib/package/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { confirm } from "../../terminal/confirm.ts";
import { say } from "../../terminal/stderr.ts";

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

/** Retains the generated secrets of services before `cell rm`, and asks if no node can. Throws like `confirm`. */
export async function retainOrConfirm(
  agent: AgentClient,
  services: readonly string[],
  isConfirmed: boolean | undefined,
): Promise<void> {
  const { retained, lost } = await retainSecrets(agent, services);
  if (retained.length > 0) say(`if files stay, a later deploy gets the generated ${nameList(retained)} back`);
  if (lost.length === 0) return;
  await confirm(
    `The generated ${nameList(lost)} will be deleted, and the application's files may then be unusable.\n` +
      "To avoid that, first start a node that cell secret ls names",
    isConfirmed,
  );
}
