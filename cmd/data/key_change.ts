import { CellError } from "../../lib/base/mod.ts";
import { BACKUP_KEY_SECRET } from "../../lib/package/mod.ts";
import type { SecretSetting } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, surveyData } from "../../lib/service/agent_client/mod.ts";
import { confirm } from "../terminal/confirm.ts";

/**
 * Asks before a change of secrets deletes or replaces the key of a service's backup. It does not ask if the data's
 * owner reports that the new key opens the backup. Throws INVALID_ARGUMENT for a short key, and like `confirm`.
 */
export async function confirmKeyChange(
  agent: AgentClient,
  service: string,
  secrets: readonly SecretSetting[],
  isConfirmed: boolean | undefined,
): Promise<void> {
  const value = secrets.find(({ name }) => name === BACKUP_KEY_SECRET)?.value;
  if (value === undefined) return;
  const { BackupKey, KEY_LENGTH_MIN } = await import("../../lib/data/backup/mod.ts");
  if (value !== null && value.trim().length < KEY_LENGTH_MIN) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `${BACKUP_KEY_SECRET} needs at least ${KEY_LENGTH_MIN} characters. To make a key: openssl rand -hex 24`,
    );
  }
  // Ask even if the current release names no backup, because an earlier release may have written one.
  if (await agent.kept(service) === null) return;
  if (!(await agent.secrets(service)).some(({ name }) => name === BACKUP_KEY_SECRET)) return;
  const keyId = value === null ? undefined : await backupKeyId(service);
  if (value !== null && (await BackupKey.derive(value)).id === keyId) return;
  const isUnsure = value !== null && keyId === undefined;
  await confirm(
    (isUnsure ? "Cell cannot tell now whether this is the backup's key. If it is, nothing is lost.\n" : "") +
      `The secret ${BACKUP_KEY_SECRET} of ${service} will be ${value === null ? "deleted" : "replaced"}. ` +
      "Without your own copy of the present key, nobody can restore the states that were made with it.\n" +
      (value === null
        ? `${service} is not backed up until it has a key again.`
        : "The backup goes on in its place under the new key. Earlier times need the present key until they expire."),
    isConfirmed,
  );
}

/** The id of the key that opens a service's backup. Undefined if no owner can tell, as for a stopped service. */
async function backupKeyId(service: string): Promise<string | undefined> {
  const survey = await surveyData(service).catch(() => undefined);
  return survey?.nodes.find(({ owned }) => owned !== null)?.owned?.backup?.keyId;
}
