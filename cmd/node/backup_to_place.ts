import { randomBytes } from "node:crypto";
import { ClusterKey } from "../../lib/backup/cluster/place/mod.ts";
import { CellError, MINUTE, MS, nameList, pollWithin, toCellError, UsageError } from "../../lib/base/mod.ts";
import { BACKUP_KEY_SECRET } from "../../lib/package/mod.ts";
import type { ClusterBackupRequest } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { EXIT } from "../command/exit_code.ts";
import { askBackup, backupLines, type BackupReport } from "../observe/cluster_backup_lines.ts";
import { askAboutHostFolders, type Choices, recordChoices } from "../restore/backup_choices.ts";
import { parsePlace, takePlaceSecrets } from "../restore/place_options.ts";
import { confirm } from "../terminal/confirm.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { warn } from "../terminal/warn.ts";
import { agreedDeputy, suggestDeputy } from "./backup_deputy.ts";

/** How long the command waits for the first upload. A large one goes on without it. */
const FIRST_UPLOAD_MS_MAX = 1 * MINUTE;
const POLL_MS = 250 * MS;
const KEY_BYTES = 20;
const NO_BACKUP = "the cluster has no backup yet: cell backup --to PLACE";

/** The options of `cell backup --to`. */
export interface BackupToOptions extends Choices {
  readonly envFile?: string | undefined;
  readonly json?: true | undefined;
  readonly deputy?: string | undefined;
  readonly newKey?: true | undefined;
  readonly yes?: true | undefined;
}

/** `cell backup --to PLACE`. Without a place, it changes the key or the deputy of the present one. */
export async function backUpToPlace(word: string | undefined, options: BackupToOptions): Promise<void> {
  const { envFile, json, yes } = options;
  if (word === "off") return await stopBackup(json);
  if (word === undefined && envFile !== undefined) throw new UsageError("--env-file needs --to");
  const named = word === undefined ? undefined : parsePlace(word);
  const { variables, key: ownKey } = takePlaceSecrets(named ?? "", envFile);
  const givenKey = named === undefined || options.newKey ? undefined : ownKey;
  await using agent = await connectToAgent({ timeoutMs: 2 * FIRST_UPLOAD_MS_MAX });
  const before = await agent.clusterBackup();
  const place = named ?? before?.place;
  if (place === undefined) throw new CellError("FAILED_PRECONDITION", NO_BACKUP);
  const newKey = options.newKey || (givenKey === undefined && before?.place !== place) ? generateKey() : undefined;
  const key = givenKey ?? newKey;
  const keys = key === undefined ? null : (await ClusterKey.derive(key)).writerKeys;
  const deputy = options.deputy === undefined ? undefined : await agreedDeputy(agent, options.deputy, place, yes);
  // Naming a deputy alone must work while the place does not answer.
  const request = named === undefined && keys === null
    ? undefined
    : await agreedRequest(agent, { place, variables, keys }, yes);
  if (givenKey !== undefined) say(`The backup's key is your ${BACKUP_KEY_SECRET}. No node stores it.`);
  if (envFile === undefined && Object.keys(variables).length > 0) {
    say(`The node stores ${nameList(Object.keys(variables))} from this shell's environment.`);
  }
  // The key is shown before the backup begins, so that no interruption leaves a backup that nobody can open.
  if (newKey !== undefined) {
    say("This is the backup's key. It is shown once and stored nowhere. Without it, nobody can restore the backup:");
    if (json) say(newKey);
    else await printLines([newKey]);
  }
  if (request !== undefined) await agent.startClusterBackup(request, false);
  const warning = await agent.bucketWarning();
  if (warning !== null) warn([`the backup in ${place} ${warning}`]);
  if (deputy !== undefined) await agent.setBackupDeputy(deputy, place, false);
  else if (before?.place !== place) await suggestDeputy(agent, place);
  if (before?.deputy !== undefined && (deputy === undefined ? before.place !== place : deputy !== before.deputy.node)) {
    say(
      `${before.deputy.node} deletes its credentials when it hears of this. If it was stolen, replace them and the key.`,
    );
  }
  if (before !== null && before.place !== place) {
    say(`The backup in ${before.place} stays as it is, under its own key.`);
  }
  await recordChoices(agent, options);
  await askAboutHostFolders(agent);
  const isDone = (report: BackupReport): boolean =>
    isSettled(report) && !(deputy && report.deputy?.problem && report.written?.problem === null);
  const report = await pollWithin(FIRST_UPLOAD_MS_MAX, () => progressOf(agent), isDone, { intervalMs: POLL_MS });
  for (const line of backupLines(report)) say(line);
  if (report.written?.problem) process.exitCode = EXIT.failed;
  else if (!isSettled(report)) say("The upload goes on. cell status shows when it is complete.");
  if (json) await printJson({ ...report, key: newKey ?? null });
}

/** Tries a request, and asks if it would replace the key, which a typing error must not do. Throws like `confirm`. */
async function agreedRequest(
  agent: AgentClient,
  request: ClusterBackupRequest,
  isConfirmed: boolean | undefined,
): Promise<ClusterBackupRequest> {
  try {
    await agent.startClusterBackup(request, true);
    return request;
  } catch (error) {
    if (toCellError(error).code !== "ABORTED") throw error;
  }
  const replacing = { ...request, replacesKey: true };
  await agent.startClusterBackup(replacing, true);
  await confirm(
    `${request.place} is written with another key, which will be replaced. All data is uploaded again, and from then on ` +
      "only the new key restores the newest state. Keep the old one for the earlier times, until they expire.",
    isConfirmed,
  );
  return replacing;
}

/** `cell backup --include FOLDER`, and `--exclude` */
export async function changeChoices({ json, ...choices }: BackupToOptions): Promise<void> {
  await using agent = await connectToAgent();
  await recordChoices(agent, choices);
  const report = await askBackup(agent);
  for (const line of report ? backupLines(report) : [NO_BACKUP]) {
    say(line);
  }
  if (json) await printJson(report);
}

async function stopBackup(json: true | undefined): Promise<void> {
  await using agent = await connectToAgent();
  const before = await agent.clusterBackup();
  await agent.stopClusterBackup();
  say(before === null ? "the cluster has no backup" : `the backup has ended, and ${before.place} stays as it is`);
  if (json) await printJson({ place: before?.place ?? null });
}

/** Returns 160 random bits, in groups that a person can copy. */
function generateKey(): string {
  if (process.env["CI"] && !process.stdout.isTTY) {
    throw new UsageError(`a CI's log must not show a key. Give your own as ${BACKUP_KEY_SECRET}: openssl rand -hex 24`);
  }
  return randomBytes(KEY_BYTES).toHex().match(/.{8}/g)!.join("-");
}

async function progressOf(agent: AgentClient): Promise<BackupReport> {
  const report = await askBackup(agent);
  if (!report) throw new CellError("ABORTED", "another command has ended the backup");
  return report;
}

function isSettled({ written, data }: BackupReport): boolean {
  return written?.problem !== null ||
    (written.completeAt !== null && data.every(({ completeAt }) => completeAt !== null));
}
