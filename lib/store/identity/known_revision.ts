import { readFileSync } from "node:fs";
import { join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { home } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";

/**
 * Converts time to revisions. No store writes once per microsecond, so its revisions never overtake a microsecond
 * clock.
 */
const REVISIONS_PER_MS = 1_000;
/** A clock that shows an earlier year than 2020 was never set, as on a board without a battery. */
const CLOCK_MS_MIN = Date.UTC(2020, 0);
/** A clock that shows a later year than 2200 is wrong, and would leave too few safe integers. */
const CLOCK_MS_MAX = Date.UTC(2200, 0);
/**
 * A replacement store takes its first revision from the clock only if that exceeds the last known revision by this
 * much: one second in microseconds.
 */
const CLOCK_LEAD_MIN = 1_000_000;
/**
 * How far a replacement store's first revision jumps past the last known one if the clock is unusable. It exceeds what
 * a store writes in a hundred years.
 */
const STEP = 2 ** 40;
/**
 * The file with the store's last known revision is rewritten once the revision has grown by this much. It is far less
 * than `STEP`.
 */
const NOTE_EVERY = 2 ** 30;

/**
 * Returns a revision that a store of this name is known to have reached; undefined if this machine has never seen such
 * a store. The file is outside the store's folder, which an operator may move away.
 */
export function knownRevision(service: string): number | undefined {
  const text = tolerating(["ENOENT"], () => readFileSync(pathOf(service), "utf8"));
  if (text === undefined) return undefined;
  return /^\d{1,16}\n$/.test(text) ? Number(text) : 0;
}

/** Remembers that a store of this name has reached `revision`. */
export function noteRevision(service: string, revision: number): void {
  const known = knownRevision(service);
  if (known === undefined || revision >= known + NOTE_EVERY) replaceFile(pathOf(service), `${revision}\n`);
}

/**
 * Returns the first revision of a store that replaces an earlier one. `copied` is the revision of the data that it
 * starts from.
 */
export function successorRevision(service: string, copied: number): number {
  return revisionAbove(Math.max(copied, knownRevision(service) ?? 0), Date.now());
}

/**
 * Returns a revision above all revisions of earlier stores, of which only `known` is certain. It is normally the time
 * in microseconds, so it also exceeds those of stores unknown to this machine.
 */
export function revisionAbove(known: number, nowMs: number): number {
  const byClock = nowMs * REVISIONS_PER_MS;
  const isPlausible = nowMs >= CLOCK_MS_MIN && nowMs < CLOCK_MS_MAX;
  return isPlausible && byClock > known + CLOCK_LEAD_MIN ? byClock : known + STEP;
}

/**
 * Whether a store replaced an earlier one within the last `withinMs`. A replacement's revisions start at its creation
 * time in microseconds.
 */
export function isRecentSuccessor(revision: number, withinMs: number): boolean {
  return Math.abs(Date.now() - revision / REVISIONS_PER_MS) < withinMs;
}

function pathOf(service: string): string {
  return join(home(), `${service}.revision`);
}
