/** A backup outlives its key, its service and its cluster. So only the backup knows whether it has generated secrets. */
import { answerWithin, CellError, orElse, SECOND } from "../../../base/mod.ts";
import type { ArtifactManager, ArtifactSet } from "../../../fleet/artifacts/mod.ts";
import { BACKUP_KEY_SECRET, dataSettings, packageManifest } from "../../../package/mod.ts";
import { backsUpSecrets } from "./worker_variables.ts";

const ANSWER_MS_MAX = 3 * SECOND;

/**
 * Whether `release` newly gets the key of a backup with generated secrets. It asks the storage only if the key or the
 * place differs from that of `before`. Throws if this node cannot tell.
 */
export async function opensEarlierSecrets(
  { settings }: ArtifactManager,
  release: ArtifactSet,
  before: ArtifactSet | undefined,
): Promise<boolean> {
  const keyOf = async (one: ArtifactSet): Promise<string | undefined> =>
    (await settings.listedSecrets(one)).find(({ name }) => name === BACKUP_KEY_SECRET)?.envelope;
  const key = await keyOf(release);
  if (key === undefined) return false;
  const hasSameKey = before !== undefined && key === await keyOf(before);
  if (hasSameKey && before.package === release.package) return false;
  const place = placeOf(release);
  if (place === undefined || (hasSameKey && place === orElse(() => placeOf(before), undefined))) return false;
  const variables = { ...await settings.variablesOf(release), ...Object.fromEntries(await settings.valuesOf(release)) };
  const { hasSecrets } = await import("../../../data/backup/mod.ts");
  const answer = await answerWithin(hasSecrets(place, variables), ANSWER_MS_MAX);
  if (answer === undefined) throw new CellError("UNAVAILABLE", "the storage does not answer");
  return answer;
}

/** Whether one of `packages` belongs to the application of `release`, and has generated secrets. */
export function appHadSecrets(release: ArtifactSet, packages: readonly string[]): boolean {
  const appOf = (sha256: string): string | undefined => orElse(() => packageManifest(sha256).app?.name, undefined);
  const app = appOf(release.package);
  return app !== undefined && backsUpSecrets(packages.filter((sha256) => appOf(sha256) === app));
}

function placeOf(release: ArtifactSet): string | undefined {
  return dataSettings(packageManifest(release.package))?.backup;
}
