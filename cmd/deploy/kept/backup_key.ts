import { randomBytes } from "node:crypto";
import { BACKUP_KEY_SECRET, type BuiltPackage, dataSettings } from "../../../lib/project/package/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import type { SettleOptions } from "../node_release.ts";
import { findKept } from "./fleet_queries.ts";
import { settleRelease } from "./follow_rollout.ts";

/**
 * Runs a deploy, and makes a key if the service has a backup and no key. A first release takes the key along. Any other service gets it
 * afterwards, as a release of its own, because the code from before may be unable to start.
 */
export async function withBackupKey<T>(
  agent: AgentClient,
  { service, config }: Pick<BuiltPackage, "service" | "config">,
  { detach }: Pick<SettleOptions, "detach">,
  deploy: () => Promise<T>,
): Promise<T> {
  const hasKey = async (): Promise<boolean> =>
    (await agent.secrets(service)).some(({ name }) => name === BACKUP_KEY_SECRET);
  if (dataSettings(config)?.backup === undefined || await hasKey()) return await deploy();
  const isDeployed = (await findKept(agent, service))?.releases.length ||
    (await agent.discover(service).catch(() => [])).length ||
    (await agent.status()).services.some(({ name }) => name === service);
  if (!isDeployed) return await makeKey(agent, service).then(deploy);
  const result = await deploy();
  if (await hasKey()) return result;
  if (detach) warn([`the backup of ${service} has no key yet. A deploy without --detach makes one`]);
  else await makeKey(agent, service);
  return result;
}

async function makeKey(agent: AgentClient, service: string): Promise<void> {
  const value = randomBytes(24).toString("hex");
  // It is shown first, so that no interruption leaves a backup whose key nobody has seen.
  say(
    `${service}: its backup is encrypted with this new key, which is shown only now:\n\n    ${BACKUP_KEY_SECRET}=${value}\n`,
  );
  say("Keep it outside of this cluster, such as in a password manager. Without it, nobody can restore the backup.");
  say(`If the backup exists already, set its key instead: cell secret set ${service} ${BACKUP_KEY_SECRET}`);
  const answer = await agent.setSecrets(service, [{ name: BACKUP_KEY_SECRET, value }]);
  if (answer !== null) await settleRelease(agent, answer, {});
}
