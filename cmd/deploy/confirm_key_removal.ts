import { nameList, stageSuffix } from "../../lib/base/mod.ts";
import { losesBackupKey } from "../../lib/deploy/rollout/mod.ts";
import { retainSecrets } from "../../lib/deploy/secrets/mod.ts";
import { BACKUP_KEY_SECRET } from "../../lib/package/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { askForAdvice } from "../terminal/advice_query.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";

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

/**
 * Retains the generated secrets of services before `cell rm`. Asks if no node can, and before other secrets are deleted,
 * because no command shows their values. Throws like `confirm`.
 */
export async function retainOrConfirm(
  agent: AgentClient,
  services: readonly string[],
  isConfirmed: boolean | undefined,
): Promise<void> {
  const { retained, lost } = await retainSecrets(agent, services);
  if (retained.length > 0) say(`if files stay, a later deploy gets the generated ${nameList(retained)} back`);
  const lines = lost.length === 0 ? [] : [
    `The generated ${nameList(lost)} will be deleted, and the application's files may then be unusable.`,
    "To avoid that, first start a node that cell secret ls names",
  ];
  const others = [...retained, ...lost, BACKUP_KEY_SECRET];
  // A stage is disposable, and scripts remove it.
  for (const service of services.filter((name) => stageSuffix(name) === undefined)) {
    // A service whose secrets are unreadable has to stay removable.
    const secrets = await askForAdvice(`the secrets of ${service}`, agent.secrets(service)) ?? [];
    const names = secrets.map(({ name }) => name).filter((name) => !others.includes(name));
    if (names.length === 0) continue;
    lines.push(`Removing ${service} deletes its secrets: ${names.join(", ")}. cell stop ${service} keeps them`);
  }
  if (lines.length > 0) await confirm(lines.join("\n"), isConfirmed);
}
