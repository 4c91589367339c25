import { decodeFrames, type Mark } from "./frames.ts";
import { type LackingFiles, parseLackingFiles } from "./lacking_files.ts";
import { chooseGeneration } from "./read_backup.ts";
import { type Generation, ignoreDamage, type Repository } from "./repository.ts";
import { type Gap, listRuns, type Run, runAt, type Segment } from "./segment_listing.ts";

/** The ways in which a state of a backup may differ from the data at the requested time. */
export interface StateDescription {
  readonly time: Date;
  /** Null if the backup does not tell: cfcee229 has written it, or the note is damaged. */
  readonly lacking: LackingFiles | null;
  /** A period around the requested time in which the data changed, and of which the backup has no state. */
  readonly gap: { readonly from: Date; readonly to: Date } | null;
}

/** The mark of a state, without its checksum if its object is damaged. */
type FirstState = Pick<Mark, "timeMs"> & { readonly checksum: string | undefined };

/** Describes the state that `readBackup` yields, without downloading it. Throws like `readBackup`. */
export async function describeState(repository: Repository, atMs = Infinity): Promise<StateDescription> {
  const generations = await repository.generationsOfAnyKey();
  const generation = await chooseGeneration(repository, generations, atMs);
  const snapshot = await repository.snapshot(generation);
  const runs = await listRuns(repository, generation);
  const run = runAt(runs, atMs);
  const segment = run.intact.findLast(({ firstMarkMs }) => firstMarkMs <= atMs);
  const marks = segment ? await marksOf(repository, segment) : [];
  const state = marks.findLast(({ timeMs }) => timeMs <= atMs) ??
    { timeMs: generation.timeMs, checksum: snapshot.checksum };
  const goesOn = marks.some(({ timeMs }) => timeMs > atMs) || run.segments.some((one) => one.firstMarkMs > atMs);
  const nextGeneration = generations.find(({ number, timeMs }) => number > generation.number && timeMs > atMs);
  const gap = goesOn
    ? run.gaps.find(({ fromMs, toMs }) => fromMs < atMs && atMs < toMs)
    : gapAfter(run, state, atMs, await firstState(repository, runs.slice(runs.indexOf(run) + 1), nextGeneration));
  const earlierNotes = run.notes.filter(({ index }) => index <= (segment?.index ?? -1));
  // The snapshot of a bridge's generation is a former owner's.
  const firstLacking = run.bridge === undefined ? snapshot.lacking : undefined;
  return {
    time: new Date(state.timeMs),
    lacking: await lackingAt(repository, firstLacking, earlierNotes, state) ?? null,
    gap: gap === undefined ? null : { from: new Date(gap.fromMs), to: new Date(gap.toMs) },
  };
}

/** Returns the gap between the `last` state of a run and the `next` state of the backup, if `atMs` lies in one. */
function gapAfter({ endedMs }: Run, last: Mark, atMs: number, next: FirstState | undefined): Gap | undefined {
  const knownMs = Math.max(last.timeMs, endedMs);
  if (atMs <= knownMs || next === undefined || next.checksum === last.checksum) return undefined;
  return { fromMs: knownMs, toMs: next.timeMs };
}

/** Returns the first state of these bridges, or else that of the generation. */
async function firstState(
  repository: Repository,
  bridges: readonly Run[],
  generation: Generation | undefined,
): Promise<FirstState | undefined> {
  const segment = bridges.flatMap(({ segments }) => segments).find(({ firstMarkMs }) => !Number.isNaN(firstMarkMs));
  if (segment !== undefined) {
    const marks = await marksOf(repository, segment).catch(ignoreDamage);
    return { timeMs: segment.firstMarkMs, checksum: marks?.[0]?.checksum };
  }
  if (generation === undefined) return undefined;
  return { timeMs: generation.timeMs, checksum: (await repository.snapshot(generation).catch(ignoreDamage))?.checksum };
}

async function marksOf(repository: Repository, { name }: Segment): Promise<Mark[]> {
  return decodeFrames(await repository.read(name)).flatMap(({ mark }) => mark ?? []);
}

async function lackingAt(
  repository: Repository,
  first: LackingFiles | undefined,
  notes: Run["notes"],
  state: Mark,
): Promise<LackingFiles | undefined> {
  for (const { name } of notes.toReversed()) {
    const { changes } = await repository.readNote(name);
    if (!Array.isArray(changes)) return undefined;
    const change: unknown = changes.findLast((one) => Object(one).timeMs <= state.timeMs);
    if (change !== undefined) return parseLackingFiles(change);
  }
  return first;
}
