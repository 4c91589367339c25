import { readdirSync, statSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { CellError, nameList, orElse } from "../../base/mod.ts";
import { removeTree } from "../../data/changes/mod.ts";
import { replaceGrants } from "../../fleet/mod.ts";
import { type Claim, claimName, home, nameOwners, NUCLEUS, recordsFile } from "../../host/home/mod.ts";
import { migrateHome } from "../../migration/mod.ts";
import { type DataSettings, dataSettings, packageManifest } from "../../package/mod.ts";
import { noteRevision } from "../../store/identity/mod.ts";
import type { StoredRelease } from "../../state/mod.ts";
import { failedAttempt } from "./backup_error.ts";
import { eventsOnlyIn } from "./contents/events.ts";
import { recoverRestore, replaceHome, runToEnd, stageIn } from "./replace_home.ts";
import { checkBackup, unpackBackup } from "./read_backup.ts";
import { keptServicesIn, servicesIn, stateIn } from "./contents/deployed_services.ts";
import { lockVariables, type SecretsKey, takeSecrets } from "./contents/sealed_settings.ts";
import { DATA } from "./contents/service_data.ts";
import { storesIn } from "./contents/store_list.ts";
import { TemporaryFolder } from "./temporary_folder.ts";
import { forgetRestoreBegun, noteRestoreBegun } from "./unfinished_restore.ts";

/** A home that was restored. */
export interface RestoredBackup {
  readonly home: string;
  /** The name of the node that was backed up. */
  readonly node: string;
  readonly createdAt: Date;
  /** Names of the services that are deployed now. */
  readonly services: readonly string[];
  /** The restored services of the cluster. Other nodes may have newer records of them. */
  readonly kept: readonly string[];
  /** The restored services with `[cell.data]`. Their files are no copy that may own the data by itself. */
  readonly copied: readonly string[];
  /** Where the replaced files are; undefined where there were none. */
  readonly replaced: string | undefined;
  /** The number of queued events and dead letters that now exist only in the replaced files. */
  readonly eventsSetAside: number;
  /** One line for each file that was not migrated, each service that may not start, and the access that is left out. */
  readonly warnings: readonly string[];
}

const STAGE_PREFIX = ".restoring-";
const STORE = "consensus";

/**
 * Restores a backup into this home, and moves the replaced files to a subfolder. Stores that the backup lacks are
 * unchanged. After an interruption, the agent starts with either the old home or the new one. Throws, without changing
 * anything, FAILED_PRECONDITION while the agent or a deployed service runs, and DATA_LOSS if the file is not an intact
 * backup. `keyOf` is called if the secrets in the file need the backup's key. The file's grants come back only `withAccess`.
 */
export async function restoreBackup(
  path: string,
  keyOf: SecretsKey = () => Promise.resolve(undefined),
  withAccess = false,
): Promise<RestoredBackup> {
  const file = resolve(path);
  try {
    if (!statSync(file, { throwIfNoEntry: false })?.isFile()) {
      throw new CellError("INVALID_ARGUMENT", "there is no file of this name");
    }
    await checkBackup(file);
    return await whileIdle(() => restore(file, keyOf, withAccess));
  } catch (error) {
    throw failedAttempt(`restoring ${file} in ${home()}`, error);
  }
}

/** Like `restoreBackup`, for the files that `fill` puts into an empty folder. Returns its result, and throws its error. */
export function restoreStaged<T>(fill: (stage: string) => Promise<T>): Promise<T> {
  return whileIdle(async () => (await replaceWith(fill)).filled);
}

async function whileIdle<T>(restore: () => Promise<T>): Promise<T> {
  const claim = await claimIdleHome();
  let isFirst = false;
  try {
    recoverRestore();
    isFirst = noteRestoreBegun();
    const restored = await restore();
    forgetRestoreBegun();
    return restored;
  } catch (error) {
    // Remove the marker of an unfinished restore if the backup itself was rejected.
    if (isFirst && error instanceof CellError && error.code !== "RESOURCE_EXHAUSTED") forgetRestoreBegun();
    throw error;
  } finally {
    claim.release();
  }
}

async function replaceWith<T>(
  fill: (stage: string) => Promise<T>,
): Promise<{ filled: T; hasData: boolean; replaced: string | undefined }> {
  for (const name of readdirSync(home()).filter((one) => one.startsWith(STAGE_PREFIX))) {
    await removeTree(join(home(), name));
  }
  // Disposal deletes this temporary folder only if the restore fails before `replaceHome`, which renames the folder.
  await using folder = new TemporaryFolder(join(home(), STAGE_PREFIX));
  const stage = stageIn(folder.path);
  const filled = await fill(stage);
  const stores = storesIn(readdirSync(stage));
  for (const store of stores) store.check(stage);
  // The Raft store may have been founded after the backup was made. Note that it may have existed, so that a newly
  // founded store issues higher fencing tokens.
  noteRevision(STORE, 0);
  return { filled, hasData: stores.includes(DATA), replaced: runToEnd(replaceHome(folder.path)).replaced };
}

async function restore(file: string, keyOf: SecretsKey, withAccess: boolean): Promise<RestoredBackup> {
  const warnings: string[] = [];
  const { filled, hasData, replaced } = await replaceWith(async (stage) => {
    const unpacked = await unpackBackup(file, stage);
    await migrateHome(stage, (line) => warnings.push(line));
    warnings.push(...await takeSecrets(stage, keyOf));
    lockVariables(stage);
    const people = withAccess ? [] : replaceGrants(join(stage, basename(recordsFile())), recordsFile());
    if (people.length > 0) {
      warnings.push(
        `the access of ${nameList(people)} may have ended since, and is left out unless another node still has it. ` +
          "To bring it back, use cell access add, or restore --with-access",
      );
    }
    return { ...unpacked, services: servicesIn(stage), kept: keptServicesIn(stage) };
  });
  const { node, createdAt, marksDoubts, doubts, services, kept } = filled;
  const eventsSetAside = replaced === undefined ? 0 : eventsOnlyIn(replaced);
  for (const [name, why] of marksDoubts || !hasData ? doubts : doubtsOfOlderBackup()) {
    warnings.push(`${name} may not start from this backup: ${why}`);
  }
  const copied = stateIn(home()).filter(({ releases }) => releases.some(dataSettingsOf)).map(({ name }) => name);
  return {
    home: home(),
    node,
    createdAt: new Date(createdAt),
    services,
    kept,
    copied,
    replaced,
    eventsSetAside,
    warnings,
  };
}

/** Cell 0.3.0 took no cuts, although `open_files` says that a service needs one. */
function doubtsOfOlderBackup(): Map<string, string> {
  const needsCut = (release: StoredRelease): boolean => dataSettingsOf(release)?.openFiles === true;
  const running = stateIn(home()).filter(({ stopped, releases }) => !stopped && releases.some(needsCut));
  return new Map(running.map(({ name }) => [name, "an older Cell has read its files one by one while it ran"]));
}

function dataSettingsOf({ package: sha256 }: StoredRelease): DataSettings | undefined {
  return orElse(() => dataSettings(packageManifest(sha256)), undefined);
}

/** Takes the agent's name lock, so that no agent can start. Throws if the agent or an instance is running. */
async function claimIdleHome(): Promise<Claim> {
  const running = nameOwners().filter(({ service, number }) => service === NUCLEUS || number !== undefined);
  if (running.length === 0) return await claimName(NUCLEUS);
  const names = running.slice(0, 5).map(({ instance }) => instance).join(", ");
  const verb = running.length > 5 ? "and others run" : running.length === 1 ? "runs" : "run";
  const advice = "End them with cell down, restore, then start what was restored with cell up";
  throw new CellError("FAILED_PRECONDITION", `${names} ${verb} there. ${advice}`);
}
