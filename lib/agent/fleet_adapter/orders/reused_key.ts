/** A backup's key opens the generated secrets in that backup, whichever service has it, and under whichever name. */
import { answerWithin, nameList, SECOND } from "../../../base/mod.ts";
import type { ArtifactManager, ArtifactSet } from "../../../cluster/fleet/artifacts/mod.ts";
import { BACKUP_KEY_SECRET } from "../../../project/package/mod.ts";

const ANSWER_MS_MAX = 3 * SECOND;

/** A secret that has the value of a backup's key. */
export interface KeyUse {
  readonly service: string;
  readonly name: string;
  readonly isWithheld: boolean;
}

/**
 * Finds the backup key of `release` among its other secrets, and among the backup keys of `others`. Values that this node
 * cannot read in time do not count.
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
    for (const [name, value] of await settings.valuesOf(release)) {
      if (name !== BACKUP_KEY_SECRET && value?.trim() === key) {
        uses.push({ service: release.service, name, isWithheld: false });
      }
    }
  };
  await answerWithin(Promise.allSettled([search()]), ANSWER_MS_MAX);
  return [...uses];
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
