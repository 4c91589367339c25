import { existsSync, renameSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { CellError, nameList, orElse } from "../../base/mod.ts";
import { home, nodeFile, readNodeFile } from "../../host/home/mod.ts";
import { carriesSandboxMark, syncPath } from "../../host/sys/mod.ts";
import { hostFoldersOf, packageManifest } from "../../package/mod.ts";
import { failedAttempt } from "./backup_error.ts";
import { FIRST_LINE_PATTERN } from "./backup_format.ts";
import { ArchiveWriter } from "./archive_writer.ts";
import { DATA } from "./contents/service_data.ts";
import { EVENTS } from "./contents/events.ts";
import { DataSources } from "./moment/mod.ts";
import { KEYS, notifyUrlsAtStake, ownCertificatesAtStake, signingKeysAtStake } from "./contents/keys.ts";
import { StagingFolder } from "./staging_folder.ts";
import { assertNoPendingRestore } from "./replace_home.ts";
import { checkBackup } from "./read_backup.ts";
import { sealedServicesIn, servicesIn, stateIn } from "./contents/deployed_services.ts";
import { sealSecrets, unlockVariables } from "./contents/sealed_settings.ts";
import { STORE_SNAPSHOT } from "./contents/store_snapshot.ts";
import { STORES } from "./contents/store_list.ts";

/** Selects the parts of the home to back up. */
export interface BackupOptions {
  /**
   * Whether to include the node's keys. Anyone who can read the backup can then impersonate the node. @default false
   */
  readonly keys?: boolean;
  /** Whether to include the services' data folders and the queued events. @default true */
  readonly data?: boolean;
  /** The public half of the key for which the secrets are sealed. Without it or `keys`, a node with secrets is refused. */
  readonly publicKey?: Uint8Array | undefined;
}

/** A backup that was written. */
export interface WrittenBackup {
  /** The absolute path of the backup. */
  readonly file: string;
  readonly bytes: number;
  /** The names of the services in the backup. */
  readonly services: readonly string[];
  /** One line for each thing that the backup lacks, such as the keys. */
  readonly warnings: readonly string[];
}

/**
 * Saves this home in one file that only its owner can read, while the agent and services go on. An older backup of this name is
 * replaced when the new one is complete and was read again. Throws RESOURCE_EXHAUSTED, DATA_LOSS when the state or a package
 * is damaged, FAILED_PRECONDITION when secrets have no key or files are of no one moment, and PERMISSION_DENIED in a
 * sandbox. Then nothing has changed.
 */
export async function writeBackup(
  path: string,
  { keys = false, data = true, publicKey }: BackupOptions = {},
): Promise<WrittenBackup> {
  const file = resolve(path);
  if (carriesSandboxMark()) {
    // Under bubblewrap the home looks empty, so an empty backup would replace a complete one.
    const advice = 'Run it at a shell, or write sandbox = "off" below [cell.capsid] in the cell.toml of this service.';
    throw new CellError("PERMISSION_DENIED", `backing up to ${file}: a sandbox hides the node's files. ${advice}`);
  }
  try {
    assertNoPendingRestore();
    await assertReplaceable(file);
    const left = [...(keys ? [] : [KEYS]), ...(data ? [] : [DATA, EVENTS, STORE_SNAPSHOT])];
    await using partial = await StagingFolder.beside(file);
    const folder = partial.path;
    const complete = join(folder, "backup");
    const warnings: string[] = [];
    if (!keys) prepareSettings(folder, publicKey);
    {
      using writer = new ArchiveWriter(complete, { node: nodeName(), createdAt: Date.now(), marksDoubts: true });
      await using dataSources = new DataSources(file);
      for (const store of STORES.filter((one) => !left.includes(one))) {
        const sources = store === DATA ? await dataSources.find(stateIn(folder)) : undefined;
        for (const entry of store.entries(folder, (problem) => warnings.push(problem), sources)) writer.add(entry);
      }
      if (writer.isEmpty) throw new CellError("FAILED_PRECONDITION", "there is nothing to save. Is CELL_HOME right?");
      writer.end();
    }
    const services = servicesIn(folder);
    if (data) warnings.push(...hostFoldersLeftOut(folder));
    if (!keys) warnings.push(...signingKeysAtStake(), ...notifyUrlsAtStake(), ...await ownCertificatesAtStake());
    await checkBackup(complete);
    renameSync(complete, file);
    syncPath(dirname(file));
    return { file, bytes: statSync(file).size, services, warnings };
  } catch (error) {
    throw failedAttempt(`backing ${home()} up to ${file}`, error);
  }
}

/** Saves the backup of another node, which `fetch` writes into the file `draft`. Replaces and throws like `writeBackup`. */
export async function receiveBackup(
  path: string,
  fetch: (draft: string) => Promise<Pick<WrittenBackup, "services" | "warnings">>,
): Promise<WrittenBackup> {
  const file = resolve(path);
  try {
    await assertReplaceable(file);
    await using partial = await StagingFolder.beside(file);
    const draft = join(partial.path, "backup");
    const summary = await fetch(draft);
    syncPath(draft);
    await checkBackup(draft);
    renameSync(draft, file);
    syncPath(dirname(file));
    return { file, bytes: statSync(file).size, ...summary };
  } catch (error) {
    throw failedAttempt(`backing up to ${file}`, error);
  }
}

/** Makes the services' variables and secrets readable without the node's keys. Throws if the secrets have no key. */
function prepareSettings(scratch: string, publicKey: Uint8Array | undefined): void {
  const withSecrets = sealedServicesIn(home(), unlockVariables(scratch));
  if (withSecrets.length === 0) return;
  if (publicKey !== undefined) return sealSecrets(scratch, publicKey);
  throw new CellError(
    "FAILED_PRECONDITION",
    `${nameList(withSecrets)} could not start from it without secrets, and there is no key to seal them for. ` +
      "Set CELL_BACKUP_KEY to a key of your own, or to that of cell backup --to. Or add --keys, and guard the file",
  );
}

/** One line for each host folder that a service may write. `scratch` has the snapshot of the node's state. */
function hostFoldersLeftOut(scratch: string): string[] {
  return stateIn(scratch).flatMap(({ name, releases }) =>
    releases.slice(-1).flatMap((release) => orElse(() => hostFoldersOf(packageManifest(release.package)), []))
      .map((path) => `it lacks the host folder ${path} of ${name}. Only cell backup --to saves host folders`)
  );
}

function nodeName(): string {
  return readNodeFile(nodeFile())?.id ?? "";
}

/** Throws unless a backup may be written to `file`, so that a typo cannot overwrite an unrelated file. */
async function assertReplaceable(file: string): Promise<void> {
  if (file.startsWith(join(home(), "data/"))) {
    throw new CellError(
      "INVALID_ARGUMENT",
      "the file would be a part of the next backup: choose a place outside of data/",
    );
  }
  if (!existsSync(dirname(file))) throw new CellError("INVALID_ARGUMENT", `there is no folder ${dirname(file)}`);
  if (!existsSync(file)) return;
  const isBackup = statSync(file).isFile() && FIRST_LINE_PATTERN.test(await Bun.file(file).slice(0, 32).text());
  if (!isBackup) {
    throw new CellError("ALREADY_EXISTS", "there is something else of this name: move it away, or take another");
  }
}
