import { randomBytes } from "node:crypto";
import { CellError } from "../../base/mod.ts";
import { BACKUP_KEY_SECRET, type BuiltPackage, dataSettings } from "../../package/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { type Context, type DeployContext, report, type SettleOptions } from "../model/mod.ts";
import { attribute, hasBackupKey, settleSideRelease } from "../rollout/mod.ts";

type Built = Pick<BuiltPackage, "service" | "config">;

/** Throws FAILED_PRECONDITION if the deploy would generate a backup key that would end up in a log. */
export async function assertKeyCanBeShown(context: DeployContext, built: Built): Promise<void> {
  const { agent } = context;
  if (!await needsKey(agent, built) || context.canShowKey()) return;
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

/**
 * Runs a deploy, and generates a backup key if the service has a backup and no key. A first release includes the key.
 * An existing service gets it afterwards in a separate release, because the previous code may be unable to start.
 */
export async function withBackupKey<T>(
  context: Context,
  built: Built,
  { detach }: Pick<SettleOptions, "detach">,
  deploy: () => Promise<T>,
): Promise<T> {
  const { agent } = context;
  const { service } = built;
  if (!await needsKey(agent, built)) return await deploy();
  if (!await isDeployed(agent, service)) return await makeKey(context, service).then(deploy);
  const result = await deploy();
  if (await hasBackupKey(agent, service)) return result;
  if (detach) {
    const text = `the backup of ${service} has no key yet. A deploy without --detach makes one`;
    report(context, "backup-key-missing", service, text);
  } else await makeKey(context, service);
  return result;
}

async function needsKey(agent: AgentClient, { service, config }: Built): Promise<boolean> {
  return dataSettings(config)?.backup !== undefined && !await hasBackupKey(agent, service);
}

async function isDeployed(agent: AgentClient, service: string): Promise<boolean> {
  return Boolean((await agent.kept(service))?.releases.length) || (await agent.discover(service)).length > 0 ||
    (await agent.status()).services.some(({ name }) => name === service);
}

async function makeKey(context: Context, service: string): Promise<void> {
  const value = randomBytes(24).toString("hex");
  // Show the key before storing it, so that an interruption cannot leave a backup whose key nobody has seen.
  await context.emit({ kind: "backup-key", service, secret: BACKUP_KEY_SECRET, value });
  const answer = await context.agent.setSecrets(service, [{ name: BACKUP_KEY_SECRET, value }]);
  await attribute(context, answer ?? { service });
  if (answer !== null) await settleSideRelease(context, answer);
}
