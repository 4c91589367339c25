import { mkdirSync, renameSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { CellError, HOUR, nameList, orElse, toCellError } from "../../../base/mod.ts";
import { removeTree } from "../../../data/changes/mod.ts";
import { home, nameOwners, notifyFile, runDirectory } from "../../../host/home/mod.ts";
import { syncPath } from "../../../host/sys/mod.ts";
import { failedAttempt, restoreStaged, stateIn } from "../../home/mod.ts";
import type { Place } from "../place/mod.ts";
import { writeSettings } from "../settings_file.ts";
import { BackupReader, type RestoreRequest } from "./backup_reader.ts";
import { keepMachineAddresses } from "./node_addresses.ts";
import type { PlannedService, RestorePlan } from "../restore_plan.ts";
import { readRestoreRecord, writeRestoreRecord } from "../restore_record.ts";
import { writeRestoredTimes } from "../restored_data.ts";

/** The folder of the home with the downloads. It outlasts an interruption. */
const DOWNLOADS = "restore-downloads";
/** After this time, the same command no longer finishes an interrupted restore, but begins a new one. */
const RESUME_MS_MAX = 1 * HOUR;
/** The built-in role that `cell setup --public` starts on an empty machine. */
const GATEWAY = "gateway";

/** A plan, and whether an earlier run has already put its files in place. */
export interface PlannedRestore {
  readonly plan: RestorePlan;
  readonly isInPlace: boolean;
  /** The services that the home has now. */
  readonly replaced: readonly string[];
}

interface Download {
  readonly service: PlannedService;
  readonly path: string;
  readonly epoch: number;
}

/** Finds out what a restore would bring. It only reads the place. Throws FAILED_PRECONDITION while services run. */
export function planRestore(request: RestoreRequest): Promise<PlannedRestore> {
  return attempt(request, async () => {
    const record = readRestoreRecord();
    const isSame = record?.plan.place === request.place && record.atMs === request.atMs;
    if (isSame && Date.now() - record.restoredAtMs < RESUME_MS_MAX) {
      return { plan: record.plan, isInPlace: true, replaced: [] };
    }
    assertNoServices();
    const reader = await BackupReader.open(request, downloadsFolder());
    const preview = join(downloadsFolder(), "preview");
    await removeTree(preview);
    mkdirSync(preview, 0o700);
    try {
      await reader.unpackNode(preview);
      return { plan: await reader.plan(preview, false), isInPlace: false, replaced: deployedHere() };
    } finally {
      await removeTree(preview);
    }
  });
}

/**
 * Replaces the home with a state of the backup, and takes the place over unless it is a drill. The agent must be down. It
 * throws before any change, and the next run goes on from the finished downloads.
 */
export function restoreCluster(request: RestoreRequest, isDrill: boolean): Promise<RestorePlan> {
  return attempt(request, async () => {
    const reader = await BackupReader.open(request, downloadsFolder());
    const plan = await restoreStaged(async (stage) => {
      await reader.unpackNode(stage);
      const plan = await reader.plan(stage, isDrill);
      const downloads: Download[] = [];
      for (const service of plan.services.filter(({ isDownloaded }) => isDownloaded)) {
        downloads.push({ service, ...await reader.downloadData(service) });
      }
      const isAlone = isDrill || plan.members.length === 0;
      const takeovers = downloads.filter(({ service }) => isAlone && !service.isRemoved)
        .map(({ service, epoch }) => ({ service: service.name, epoch }));
      writeRestoreRecord({ plan, atMs: request.atMs, restoredAtMs: Date.now(), isDrill, takeovers }, stage);
      // With --at, the backup may have later states than the restored ones.
      if (!isAlone && request.atMs === null) writeRestoredTimes(downloads.map(({ service }) => service), stage);
      keepMachineAddresses(stage);
      if (isDrill) rmSync(join(stage, relative(home(), notifyFile())), { force: true });
      else writeSettings({ ...reader.place.knownAccess, generation: await takePlace(reader.place) }, stage);
      // A failure deletes the stage, so the data moves there last.
      moveData(downloads, stage);
      return plan;
    });
    await removeTree(downloadsFolder());
    return plan;
  });
}

/** Deletes the downloads of a restore that the user has declined. */
export function forgetDownloads(): Promise<void> {
  return removeTree(join(home(), DOWNLOADS));
}

function takePlace(place: Place): Promise<string> {
  return place.beginGeneration().catch((error: unknown) => {
    const advice =
      "A restore has to write the place, to take it from the old machine. Allow that, or restore from a copy";
    throw new CellError("FAILED_PRECONDITION", `${toCellError(error).message.replace(/\.$/, "")}. ${advice}`);
  });
}

function moveData(downloads: readonly Download[], stage: string): void {
  const data = join(stage, "data");
  mkdirSync(data, { recursive: true, mode: 0o700 });
  for (const { service, path } of downloads) renameSync(path, join(data, service.name));
  syncPath(data);
}

/** A damaged `state.db` is a reason for a restore, and no obstacle. */
function deployedHere(): string[] {
  return orElse(() => stateIn(home()).map(({ name }) => name), []).filter((name) => name !== GATEWAY);
}

function assertNoServices(): void {
  const running = nameOwners().filter(({ service, number }) => number !== undefined && service !== GATEWAY);
  if (running.length === 0) return;
  const names = nameList([...new Set(running.map(({ service }) => service))]);
  throw new CellError("FAILED_PRECONDITION", `this machine runs ${names}. To replace them, first run cell down`);
}

function downloadsFolder(): string {
  // This creates the home, and checks its permissions.
  runDirectory();
  const path = join(home(), DOWNLOADS);
  mkdirSync(path, { recursive: true, mode: 0o700 });
  return path;
}

function attempt<T>({ place }: RestoreRequest, work: () => Promise<T>): Promise<T> {
  return work().catch((error: unknown) => Promise.reject(failedAttempt(`restoring ${place}`, error)));
}
