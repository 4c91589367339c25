import { randomBytes } from "node:crypto";
import { CellError } from "../../../lib/base/mod.ts";
import { BACKUP_KEY_SECRET, type BuiltPackage, dataSettings } from "../../../lib/project/package/mod.ts";
import { type AgentClient, findKept } from "../../../lib/service/agent_client/mod.ts";
import { confirm } from "../../terminal/confirm.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import type { SettleOptions } from "../node_release.ts";
import { settleRelease } from "./follow_rollout.ts";

type Built = Pick<BuiltPackage, "service" | "config">;

/**
 * Throws FAILED_PRECONDITION if the deploy would generate a backup encryption key and print it into a log: that is, if
 * stderr is not a terminal or `CI` is set. Some CI systems give their jobs a terminal.
 */
export async function assertKeyCanBeShown(agent: AgentClient, built: Built): Promise<void> {
  if (!await needsKey(agent, built) || (process.stderr.isTTY && !process.env["CI"])) return;
  const { service } = built;
  const option = await isDeployed(agent, service) ? "" : " --new";
  throw new CellError(
    "FAILED_PRECONDITION",
    `the backup of ${service} needs a key, and a deploy shows a new one only at a terminal, outside of CI. ` +
      "Set the key of the existing backup, or make one and keep it outside of this cluster:\n" +
      "  openssl rand -hex 24 > backup.key\n" +
      `  cell secret set ${service} ${BACKUP_KEY_SECRET}${option} < backup.key`,
  );
}

/** Asks before `cell rm` deletes the key of a backup. Throws like `confirm`. */
export async function confirmKeyRemoval(
  agent: AgentClient,
  service: string,
  isConfirmed: boolean | undefined,
): Promise<void> {
  if ((await findKept(agent, service))?.copies === undefined || !await hasKey(agent, service)) return;
  await confirm(
    `The secret ${BACKUP_KEY_SECRET} of ${service} will be deleted. Without your own copy of it, nobody can restore the backup.\n` +
      `A later deploy needs that key, too. To keep it in the cluster: cell stop ${service}`,
    isConfirmed,
  );
}

/**
 * Runs a deploy, and generates a backup key if the service has a backup and no key. A first release includes the key.
 * An existing service gets it afterwards in a separate release, because the previous code may be unable to start.
 */
export async function withBackupKey<T>(
  agent: AgentClient,
  built: Built,
  { detach }: Pick<SettleOptions, "detach">,
  deploy: () => Promise<T>,
): Promise<T> {
  const { service } = built;
  if (!await needsKey(agent, built)) return await deploy();
  if (!await isDeployed(agent, service)) return await makeKey(agent, service).then(deploy);
  const result = await deploy();
  if (await hasKey(agent, service)) return result;
  if (detach) warn([`the backup of ${service} has no key yet. A deploy without --detach makes one`]);
  else await makeKey(agent, service);
  return result;
}

async function needsKey(agent: AgentClient, { service, config }: Built): Promise<boolean> {
  return dataSettings(config)?.backup !== undefined && !await hasKey(agent, service);
}

async function hasKey(agent: AgentClient, service: string): Promise<boolean> {
  return (await agent.secrets(service)).some(({ name }) => name === BACKUP_KEY_SECRET);
}

async function isDeployed(agent: AgentClient, service: string): Promise<boolean> {
  return Boolean((await findKept(agent, service))?.releases.length) || (await agent.discover(service)).length > 0 ||
    (await agent.status()).services.some(({ name }) => name === service);
}

async function makeKey(agent: AgentClient, service: string): Promise<void> {
  const value = randomBytes(24).toString("hex");
  // Show the key before storing it, so that an interruption cannot leave a backup whose key nobody has seen.
  say(
    `${service}: its backup is encrypted with this new key, which is shown only now:\n\n    ${BACKUP_KEY_SECRET}=${value}\n`,
  );
  say("Keep it outside of this cluster, such as in a password manager. Without it, nobody can restore the backup.");
  say(`If the backup exists already, set its key instead: cell secret set ${service} ${BACKUP_KEY_SECRET}`);
  const answer = await agent.setSecrets(service, [{ name: BACKUP_KEY_SECRET, value }]);
  if (answer !== null) await settleRelease(agent, answer, {});
}
