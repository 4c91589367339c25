/**
 * The files that containers write outside of volumes. They outlast the worker, as they outlast `docker restart`.
 *
 *     containers/SERVICE/PACKAGE/
 *       VARIABLES/                    the *kept folder*. It does not depend on secrets
 *         PLACE/                      the files of one instance, whose worker locks this folder
 *           program/, sidecar-NAME/   the changes of one root: the overlay's `upper` and `work`, and `starts.json`
 *
 * Another package or other variables start with the image's files, as under Docker. Many entrypoints write the variables
 * into files only once.
 *
 * An overlay has one user at a time, so an instance ends before its successor takes its place.
 */
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readlinkSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { jsonIfReadable, namesIfPresent, removePidFilesBefore, tryLockExclusive } from "../../host/sys/mod.ts";

/** Carries the result of `keptFolderName` among the variables of a release. The image does not get it. */
export const KEPT_FOLDER_VARIABLE = "CELL_KEPT_FOLDER";

const NAME_LENGTH = 16;
const STARTS = "starts.json";
const PLACE_LINK = "place";

/** The time from a start of a root's program until it was ready, on the clock of `Date.now`. */
export interface Start {
  readonly fromMs: number;
  /** Absent until the program is ready. */
  readonly untilMs?: number;
}

/** The folder of all services' kept folders. It need not exist. */
export function containersFolder(): string {
  return join(home(), "containers");
}

/** The folder with the kept folders of a service's package. It need not exist. */
export function keptFoldersOf(service: string, sha256: string): string {
  return join(containersFolder(), service, sha256);
}

/** The name of the kept folder for a release with these variables. */
export function keptFolderName(variables: Readonly<Record<string, string>>): string {
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${value}`).sort();
  return Bun.CryptoHasher.hash("sha256", lines.join("\0"), "hex").slice(0, NAME_LENGTH);
}

/** The folder in a place with the changes of the program's root, or of a sidecar's. */
export function changesIn(place: string, sidecar?: string): string {
  return join(place, sidecar === undefined ? "program" : `sidecar-${sidecar}`);
}

/** The places of a kept folder, the last used one first. */
export function placesIn(keptFolder: string): string[] {
  const usedAtMs = (place: string): number => statSync(place).mtimeMs;
  return namesIfPresent(keptFolder).map((name) => join(keptFolder, name))
    .sort((one, other) => usedAtMs(other) - usedAtMs(one));
}

/** Locks the free place that was used last, or else a new one, until this process ends. */
export function takePlace(keptFolder: string): string {
  mkdirSync(keptFolder, { recursive: true, mode: 0o700 });
  for (;;) {
    const place = placesIn(keptFolder).find((one) => lockPlace(one) !== undefined);
    if (place !== undefined) return place;
    mkdtempSync(`${keptFolder}/`);
  }
}

/** Locks a place until the returned descriptor is closed; undefined if the place is taken. */
export function lockPlace(place: string): number | undefined {
  const fd = openSync(place, "r");
  if (tryLockExclusive(fd)) return fd;
  closeSync(fd);
  return undefined;
}

/** Lets the agent find the place of the worker with this scratch folder. */
export function linkPlace(scratchFolder: string, place: string): void {
  tolerating(["EEXIST"], () => symlinkSync(place, join(scratchFolder, PLACE_LINK)));
}

/** The place of the worker with this scratch folder; undefined until it has taken one. */
export function placeOf(scratchFolder: string): string | undefined {
  return tolerating(["ENOENT"], () => readlinkSync(join(scratchFolder, PLACE_LINK)));
}

/**
 * Marks the place of a running worker as used now. Call it when another instance has ended. Otherwise the place of a
 * surplus instance could go to this worker's successor, which would then lack its predecessor's files.
 */
export function renewPlace(scratchFolder: string): void {
  tolerating(["ENOENT"], () => utimesSync(join(scratchFolder, PLACE_LINK), new Date(), new Date()));
}

/**
 * Removes the pid files of a root that is not mounted, and returns their paths in it. Each start has the same pids, so
 * after a crash the program would find "itself" running, and never start again.
 */
export function removeKeptPidFiles(changes: string): string[] {
  return removePidFilesBefore(join(changes, "upper"), Infinity).map((path) => `/${path}`);
}

/** The first and the latest start of a root. The files that a program writes while it starts are seldom data. */
export function startsOf(changes: string): Start[] {
  return jsonIfReadable(join(changes, STARTS), (starts: Start[]) => [...starts]) ?? [];
}

/** Records a start, or the end of the one that began at the same time. */
export function recordStart(changes: string, start: Start): void {
  const [first = start] = startsOf(changes);
  // Starts that have failed count as the beginning of the first one.
  const starts = first.untilMs === undefined ? [{ ...start, fromMs: first.fromMs }] : [first, start];
  writeFileSync(join(changes, STARTS), JSON.stringify(starts));
}
