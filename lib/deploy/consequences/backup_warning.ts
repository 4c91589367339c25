import { SECOND, shellText, toCellError } from "../../base/mod.ts";
import { singleFileAdvice } from "../../package/mod.ts";
import { connectToAgent, placedOwner } from "../../service/agent_client/mod.ts";
import { type Context, queryAdvice, report } from "../model/mod.ts";

/** Longer than `DataApi.tryBackup` takes. */
const ANSWER_MS_MAX = 20 * SECOND;

/** Has the node that writes a service's backup try its place, and warns if that fails. Never throws. */
export async function warnOfBackup(context: Context, service: string, place: string): Promise<void> {
  const question = `whether the backup of ${service} works`;
  const problem = await queryAdvice(context, service, question, backupProblem(context, service));
  if (problem !== null) report(context, "backup-failing", service, `${service}: its backup in ${place} ${problem}`);
}

/** Says that a service's data has no backup, unless the cluster has one. */
export async function noteMissingBackup(context: Context, service: string): Promise<void> {
  const question = "whether the cluster has a backup";
  if (await queryAdvice(context, service, question, isWithoutBackup(context)) !== true) return;
  const command = "cell backup --to s3://BUCKET/PREFIX --env-file .env.s3";
  report(context, "no-backup", service, `${service}: its data has no backup yet. For all services: ${command}`);
}

/** Names the host folders of a service about which the cluster's backup needs an answer. */
export async function warnOfHostFolders(context: Context, service: string): Promise<void> {
  const all = await queryAdvice(context, service, "what the cluster's backup lacks", context.agent.undecidedFolders());
  for (const { path, isFile } of all?.filter(({ services }) => services.includes(service)) ?? []) {
    const advice = `the backup lacks its host folder ${path}. Run cell backup --include ${
      shellText(path)
    }, or --exclude`;
    report(context, "backup-incomplete", service, `${service}: ${isFile ? singleFileAdvice(path) : advice}`);
  }
}

/** False for a deploy-only ssh key, which may neither ask for the cluster's backup nor run the advised command. */
async function isWithoutBackup({ agent }: Context): Promise<boolean> {
  return await agent.clusterBackup().then((status) => status === null, (error: unknown) => {
    if (toCellError(error).code === "PERMISSION_DENIED") return false;
    throw error;
  });
}

async function backupProblem({ agent }: Context, service: string): Promise<string | null> {
  const kept = await agent.kept(service);
  const owner = kept && placedOwner(kept);
  if (!owner) return "was not tried, because no node has the service";
  await using other = await connectToAgent({ node: owner.nodeId, timeoutMs: ANSWER_MS_MAX });
  return await other.tryBackup(service);
}
