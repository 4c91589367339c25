import { decodeFrames, type Mark } from "./frames.ts";
import { type LackingFiles, parseLackingFiles } from "./lacking_files.ts";
import { chooseGeneration } from "./read_backup.ts";
import { type Generation, ignoreDamage, type Repository, type Snapshot } from "./repository.ts";
import { listSegments, type SegmentListing } from "./segment_listing.ts";

/** The ways in which a state of a backup may differ from the data at the requested time. */
export interface StateDescription {
  /** Null if the backup does not tell: cfcee229 has written it, or the note is damaged. */
  readonly lacking: LackingFiles | null;
  /** A period around the requested time in which the data changed, and of which the backup has no state. */
  readonly gap: { readonly from: Date; readonly to: Date } | null;
}

/** Describes the state that `readBackup` yields, without downloading it. Throws like `readBackup`. */
export async function describeState(repository: Repository, atMs = Infinity): Promise<StateDescription> {
  const generations = await repository.generations();
  const generation = await chooseGeneration(repository, generations, atMs);
  const snapshot = await repository.snapshot(generation);
  const { segments, intact, notes, endedMs } = await listSegments(repository, generation);
  const segment = intact.findLast(({ firstMarkMs }) => firstMarkMs <= atMs);
  const marks = segment ? decodeFrames(await repository.read(segment.name)).flatMap(({ mark }) => mark ?? []) : [];
  const state = marks.findLast(({ timeMs }) => timeMs <= atMs) ??
    { timeMs: generation.timeMs, checksum: snapshot.checksum };
  const goesOn = marks.some(({ timeMs }) => timeMs > atMs) || segments.some(({ firstMarkMs }) => firstMarkMs > atMs);
  const knownMs = Math.max(state.timeMs, endedMs);
  const next = generations.find(({ number, timeMs }) => number > generation.number && timeMs > atMs);
  const isInGap = !goesOn && atMs > knownMs && next !== undefined && !await beginsWith(repository, next, state);
  const earlierNotes = notes.filter(({ index }) => index <= (segment?.index ?? -1));
  return {
    lacking: await lackingAt(repository, snapshot, earlierNotes, state) ?? null,
    gap: isInGap ? { from: new Date(knownMs), to: new Date(next.timeMs) } : null,
  };
}

async function beginsWith(repository: Repository, generation: Generation, state: Mark): Promise<boolean> {
  return (await repository.snapshot(generation).catch(ignoreDamage))?.checksum === state.checksum;
}

async function lackingAt(
  repository: Repository,
  snapshot: Snapshot,
  notes: SegmentListing["notes"],
  state: Mark,
): Promise<LackingFiles | undefined> {
  for (const { name } of notes.toReversed()) {
    const { changes } = await repository.readNote(name);
    if (!Array.isArray(changes)) return undefined;
    const change: unknown = changes.findLast((one) => Object(one).timeMs <= state.timeMs);
    if (change !== undefined) return parseLackingFiles(change);
  }
  return snapshot.lacking;
}
