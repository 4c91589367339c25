/** The place, credentials and key that `cell backup --to`, `cell restore` and `cell setup --restore` take. */
import { isAbsolute, normalize } from "node:path";
import type { RestoreRequest } from "../../lib/backup/cluster/restore/mod.ts";
import { UsageError } from "../../lib/base/mod.ts";
import type { SealKey } from "../../lib/fleet/artifacts/mod.ts";
import { BACKUP_KEY_SECRET } from "../../lib/package/mod.ts";
import { environmentOf } from "../options/env_options.ts";
import { parsePastTime } from "../options/time.ts";
import { readUnseen } from "../terminal/unseen_input.ts";

const S3_VARIABLE =
  /^(?:S3|AWS)_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|(?:DEFAULT_)?REGION|ENDPOINT(?:_URL(?:_S3)?)?)$/;

/** The help of `--env-file`. */
export const ENV_FILE = "a file with the place's S3_ variables";

/** The help of `--with-access`. */
export const WITH_ACCESS = "also the grants that may have ended since";

/** The secrets of a place. */
export interface PlaceSecrets {
  readonly variables: Record<string, string>;
  readonly key: string | undefined;
}

/** Returns a place in its one spelling. Throws a UsageError for a relative folder, which may be meant on another machine. */
export function parsePlace(word: string): string {
  const [, bucket] = /^s3:\/\/(\w[\w./-]*)$/i.exec(word) ?? [];
  if (bucket !== undefined) return `s3://${bucket.replace(/\/+$/, "")}`;
  if (isAbsolute(word)) return normalize(word).replace(/(?<=.)\/+$/, "");
  throw new UsageError(`expected s3://BUCKET/PREFIX or the absolute path of a folder on the node, found "${word}"`);
}

/**
 * Reads the secrets from `envFile`, or else from the environment. It takes them out of this process's environment, because
 * an agent that the command starts would inherit them.
 */
export function takePlaceSecrets(place: string, envFile: string | undefined): PlaceSecrets {
  const file = envFile === undefined ? undefined : environmentOf({ envFile: [envFile] });
  const key = file?.[BACKUP_KEY_SECRET] || process.env[BACKUP_KEY_SECRET] || undefined;
  const given = Object.entries(file ?? process.env as Record<string, string>).filter(([name]) =>
    S3_VARIABLE.test(name)
  );
  for (const name of Object.keys(process.env)) {
    if (name === BACKUP_KEY_SECRET || S3_VARIABLE.test(name)) delete process.env[name];
  }
  return { variables: place.startsWith("s3://") ? Object.fromEntries(given) : {}, key };
}

/** Collects the input of a restore. At a terminal, it asks for a missing key. */
export async function restoreRequestOf(
  place: string,
  { envFile, at, withAccess }: { readonly envFile?: string; readonly at?: string; readonly withAccess?: true },
): Promise<RestoreRequest> {
  if (withAccess && at === undefined) throw new UsageError("--with-access needs --at");
  const atMs = at === undefined ? null : parsePastTime(at).getTime();
  const { variables, key } = takePlaceSecrets(place, envFile);
  if (key === undefined && !process.stdin.isTTY) {
    throw new UsageError(`without a terminal, give the backup's key as ${BACKUP_KEY_SECRET} in the environment`);
  }
  return { place, variables, atMs, key: key ?? await readUnseen("The backup's key"), ...withAccess && { withAccess } };
}

/** The key of a backup file's secrets, if the environment has one. With `mayAsk`, it asks at a terminal. */
export async function givenKey(mayAsk = false): Promise<SealKey | undefined> {
  const text = process.env[BACKUP_KEY_SECRET] ||
    (mayAsk && process.stdin.isTTY && await readUnseen("The backup's key"));
  if (!text) return undefined;
  const { ClusterKey } = await import("../../lib/backup/cluster/place/mod.ts");
  return (await ClusterKey.derive(text)).sealKey;
}
