import { mkdirSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { CellError, HOUR, nameList, orElse, toCellError } from "../../../base/mod.ts";
import { removeTree } from "../../../data/changes/mod.ts";
import { home, nameOwners, notifyFile, runDirectory } from "../../../host/home/mod.ts";
import { syncPath } from "../../../host/sys/mod.ts";
import { failedAttempt, restoreStaged, stateIn } from "../../home/mod.ts";
import type { Place } from "../place/mod.ts";
import { writeSettings } from "../settings_file.ts";
import { BackupReader, type RestoreRequest } from "./backup_reader.ts";
import type { EndedAccess } from "./ended_access.ts";
import { assertNewestKey } from "./fitting_key.ts";
import { keepMachineAddresses } from "./node_addresses.ts";
import type { StoredEvents } from "./stored_events.ts";
import type { StoredService } from "./stored_service.ts";
import type { PlannedEvents, PlannedFolder, PlannedService, RestorePlan } from "../restore_plan.ts";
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

/** Finds out what a restore would bring. It only reads the place. Throws FAILED_PRECONDITION while services run. */
export function planRestore(request: RestoreRequest): Promise<PlannedRestore> {
  return attempt(request, async () => {
    const record = readRestoreRecord();
    const isSame = record?.plan.place === request.place && record.atMs === request.atMs;
    if (isSame && Date.now() - record.restoredAtMs < RESUME_MS_MAX) {
      return { plan: record.plan, isInPlace: true, replaced: [] };
    }
    assertNoServices();
    return {
      plan: await preview(request, "describe"),
      isInPlace: false,
      replaced: deployedHere(),
    };
  });
}

/** Downloads all that `restoreCluster` needs while the agent may still run. Only this shows which states are damaged. */
export function downloadRestore(request: RestoreRequest): Promise<RestorePlan> {
  return attempt(request, () => preview(request, "download"));
}

async function preview(request: RestoreRequest, read: "describe" | "download"): Promise<RestorePlan> {
  const reader = await BackupReader.open(request, downloadsFolder());
  const stage = join(downloadsFolder(), "preview");
  await removeTree(stage);
  mkdirSync(stage, 0o700);
  try {
    await reader.unpackNode(stage);
    const services: PlannedService[] = [];
    for (const service of reader.services(stage, false)) services.push(await service[read]());
    const events: PlannedEvents[] = [];
    for (const stored of reader.events(stage, false)) events.push(await stored[read]());
    return { ...reader.plan(stage, services), events, ...accessPlan(await reader.endedAccess(), request) };
  } finally {
    await removeTree(stage);
  }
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
      const downloads = new Map<PlannedService, StoredService>();
      for (const service of reader.services(stage, isDrill)) {
        const planned = await service.download();
        downloads.set(request.refusesEarlier ? withoutEarlierStates(planned) : planned, service);
      }
      const events = new Map<PlannedEvents, StoredEvents>();
      for (const stored of reader.events(stage, isDrill)) {
        const planned = await stored.download();
        events.set(request.refusesEarlier ? refused(planned) : planned, stored);
      }
      const ended = await reader.endedAccess();
      const found = {
        ...reader.plan(stage, [...downloads.keys()]),
        events: [...events.keys()],
        ...accessPlan(ended, request),
      };
      const isAlone = isDrill || found.members.length === 0;
      const copied = found.services.filter(({ hasData, dataAtMs }) => hasData && dataAtMs !== null);
      const takeovers = await Promise.all(
        copied.filter(({ isRemoved }) => isAlone && !isRemoved)
          .map(async (service) => ({ service: service.name, epoch: await downloads.get(service)!.lastEpoch() })),
      );
      // With --at, the backup may have later states than the restored ones.
      if (!isAlone && request.atMs === null) writeRestoredTimes(copied, stage);
      keepMachineAddresses(stage);
      if (isDrill) rmSync(join(stage, relative(home(), notifyFile())), { force: true });
      const plan = { ...found, ...isDrill ? {} : await takePlace(reader.place, downloads, events, stage) };
      const removals = request.withAccess ? [] : ended.removals;
      writeRestoreRecord({ plan, atMs: request.atMs, restoredAtMs: Date.now(), isDrill, takeovers, removals }, stage);
      // A failure deletes the stage, so the data moves there last.
      mkdirSync(join(stage, "data"), { recursive: true, mode: 0o700 });
      for (const service of plan.services) await downloads.get(service)!.moveIntoPlace(service);
      syncPath(join(stage, "data"));
      for (const [planned, stored] of events) stored.moveIntoPlace(planned);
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

/** Makes the restored node the place's writer. A place that can only be read costs the backup, and not the restore. */
async function takePlace(
  place: Place,
  downloads: ReadonlyMap<PlannedService, StoredService>,
  events: ReadonlyMap<PlannedEvents, StoredEvents>,
  stage: string,
): Promise<Pick<RestorePlan, "writeProblem">> {
  let generation: string;
  try {
    await assertNewestKey(place);
    generation = await place.beginGeneration();
  } catch (error) {
    return { writeProblem: toCellError(error).message };
  }
  writeSettings({ ...place.knownAccess, generation }, stage);
  for (const [planned, service] of downloads) await service.distrustDamaged(planned);
  for (const [planned, stored] of events) await stored.distrustDamaged(planned);
  return {};
}

function accessPlan({ names }: EndedAccess, { withAccess }: RestoreRequest): Pick<RestorePlan, "endedAccess"> {
  return names.length === 0 ? {} : { endedAccess: { names, comesBack: withAccess === true } };
}

function withoutEarlierStates(service: PlannedService): PlannedService {
  return { ...refused(service), hostFolders: (service.hostFolders ?? []).map(refused) };
}

function refused<Folder extends PlannedFolder>(folder: Folder): Folder {
  return folder.isDamaged ? { ...folder, dataAtMs: null } : folder;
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
