/** A backup's key opens the generated secrets in that backup, whichever service has it, and under whichever name. */
import { answerWithin, nameList, SECOND } from "../../../base/mod.ts";
import type { ArtifactManager, ArtifactSet } from "../../../fleet/artifacts/mod.ts";
import { BACKUP_KEY_SECRET } from "../../../package/mod.ts";

const ANSWER_MS_MAX = 3 * SECOND;

/** A secret that has the value of a backup's key. */
export interface KeyUse {
  readonly service: string;
  readonly name: string;
  readonly isWithheld: boolean;
}

/**
 * Finds the backup key of `release` among its other secrets, and among the backup keys of `others`. A withheld key is also
 * found among all secrets of other services. Values that this node cannot read in time do not count.
 */
export async function otherKeyUses(
  { settings }: ArtifactManager,
  release: ArtifactSet,
  others: readonly ArtifactSet[],
): Promise<KeyUse[]> {
  const uses: KeyUse[] = [];
  const search = async (): Promise<void> => {
    // `BackupKey` ignores white space at the ends too.
    const key = (await settings.secretOf(release, BACKUP_KEY_SECRET))?.trim();
    if (!key) return;
    await Promise.allSettled(others.map(async (other) => {
      if ((await settings.secretOf(other, BACKUP_KEY_SECRET))?.trim() !== key) return;
      const isWithheld = await settings.withholdsKey(other);
      // `release` replaces the earlier releases of its service.
      if (isWithheld || other.service !== release.service) {
        uses.push({ service: other.service, name: BACKUP_KEY_SECRET, isWithheld });
      }
    }));
    const foreign = await settings.withholdsKey(release) ? others.filter((one) => one.service !== release.service) : [];
    await Promise.allSettled([release, ...foreign].map(async (one) => {
      uses.push(...aliasesOf(key, one.service, await settings.valuesOf(one)));
    }));
  };
  await answerWithin(Promise.allSettled([search()]), ANSWER_MS_MAX);
  return [...uses];
}

/**
 * Warns if `release` has the withheld key of another service under another name. Values that this node cannot read in
 * time do not count.
 */
export async function exposureOfOthers(
  { settings }: ArtifactManager,
  release: ArtifactSet,
  others: readonly ArtifactSet[],
): Promise<string[]> {
  const warnings: string[] = [];
  const search = async (): Promise<void> => {
    if ((await settings.listedSecrets(release)).length === 0) return;
    // `otherKeyUses` covers the release's own key.
    const ownKey = (await settings.secretOf(release, BACKUP_KEY_SECRET))?.trim();
    await Promise.allSettled(others.map(async (other) => {
      if (other.service === release.service || !await settings.withholdsKey(other)) return;
      const key = (await settings.secretOf(other, BACKUP_KEY_SECRET))?.trim();
      if (!key || key === ownKey) return;
      warnings.push(...exposureOf(other.service, aliasesOf(key, release.service, await settings.valuesOf(release))));
    }));
  };
  await answerWithin(Promise.allSettled([search()]), ANSWER_MS_MAX);
  return warnings.toSorted();
}

/** Returns the secrets of a service that have the value of `key` under another name. */
function aliasesOf(key: string, service: string, secrets: ReadonlyMap<string, string | undefined>): KeyUse[] {
  return [...secrets].filter(([name, value]) => name !== BACKUP_KEY_SECRET && value?.trim() === key)
    .map(([name]) => ({ service, name, isWithheld: false }));
}

/** Warns if workers get a withheld key through other `uses`. */
export function exposureOf(service: string, uses: readonly KeyUse[]): string[] {
  const exposed = uses.filter(({ isWithheld }) => !isWithheld).map((use) => `${use.name} of ${use.service}`);
  if (exposed.length === 0) return [];
  return [
    `${service}: its backup's key opens generated secrets, and programs can read it as ${nameList(exposed.sort())}. ` +
    "Set a key that nothing else uses, and deploy a new backup location",
  ];
}
