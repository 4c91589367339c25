import { CellError, DAY } from "../../base/mod.ts";
import { segmentsBefore } from "./bridge.ts";
import { decodeFrames, type Frame } from "./frames.ts";
import { mapAhead } from "./map_ahead.ts";
import { type Generation, ignoreDamage, type Repository } from "./repository.ts";
import { listRuns, missingSegment, runAt } from "./segment_listing.ts";

/** The DATA_LOSS of a state that cannot be read. */
export class DamagedState extends CellError {
  /** `earlierMs` is the time of the state before the damage, if there is one. */
  constructor(readonly damage: string, readonly earlierMs: number | undefined) {
    super(
      "DATA_LOSS",
      earlierMs === undefined ? damage : `${damage}. For the state before it: --at ${isoTime(earlierMs)}`,
    );
  }
}

/** A generation, with the time of its last state at or before the requested time. */
interface Candidate {
  readonly generation: Generation;
  readonly stateMs: number;
  readonly hasEnded: boolean;
}

/**
 * Yields the frames of the last state at or before `atMs`, by default the newest state. If that state is damaged, it
 * does not fall back to an earlier one, but throws DATA_LOSS with a time to try. Throws NOT_FOUND if there is no such
 * state.
 */
export async function* readBackup(repository: Repository, atMs = Infinity): AsyncGenerator<Frame, void, void> {
  const generations = await repository.generationsOfAnyKey();
  const generation = await chooseGeneration(repository, generations, atMs);
  let earlierMs = generations.some(({ timeMs }) => timeMs < generation.timeMs) ? generation.timeMs - 1 : undefined;
  try {
    const lostMs = await lostSuccessorMs(repository, generations, generation);
    if (lostMs !== undefined && lostMs <= atMs) {
      earlierMs = lostMs - 1;
      throw new CellError("DATA_LOSS", `the backup's snapshot of ${isoTime(lostMs)} is missing`);
    }
    for await (const frame of readGeneration(repository, generation, atMs)) {
      yield frame;
      earlierMs = frame.mark?.timeMs ?? earlierMs;
    }
  } catch (error) {
    ignoreDamage(error);
    throw new DamagedState((error as Error).message, earlierMs);
  }
}

/** Returns the generation that a restore to `atMs` reads. Throws NOT_FOUND if the backup has no such state. */
export async function chooseGeneration(
  repository: Repository,
  generations: readonly Generation[],
  atMs: number,
): Promise<Generation> {
  if (generations.length === 0) throw new CellError("NOT_FOUND", `the place has no backup: ${repository.place}`);
  const byTime = generations.toSorted((one, other) => one.timeMs - other.timeMs);
  const generation = atMs === Infinity ? generations.at(-1) : await generationAt(repository, byTime, atMs);
  repository.assertOpens(generation ?? generations.at(-1)!, generations);
  if (generation !== undefined) return generation;
  throw new CellError("NOT_FOUND", `the backup reaches back only to ${isoTime(byTime[0]!.timeMs)}`);
}

/**
 * Returns the generation (a snapshot and its later changes) that has the last state at or before `atMs`. That is
 * usually the last one that had begun by then. But after a clock was set back, generations overlap, and one that seems
 * to have begun earlier may have a later state. A generation lasts about a day at most.
 */
async function generationAt(
  repository: Repository,
  byTime: readonly Generation[],
  atMs: number,
): Promise<Generation | undefined> {
  const begun = byTime.filter(({ timeMs }) => timeMs <= atMs).reverse();
  let best: Candidate | undefined;
  for (const generation of begun) {
    if (best !== undefined && generation.timeMs < best.stateMs - DAY) break;
    const { segments } = runAt(await listRuns(repository, generation), atMs);
    const times = segments.map(({ firstMarkMs }) => firstMarkMs);
    const stateMs = times.findLast((timeMs) => timeMs <= atMs) ?? generation.timeMs;
    // Whatever the clocks say, the end of a generation is older than any state of a generation with a higher number.
    const found = { generation, stateMs, hasEnded: !times.some((timeMs) => timeMs > atMs) };
    best ??= found;
    const [older, newer]: [Candidate, Candidate] = generation.number > best.generation.number
      ? [best, found]
      : [found, best];
    best = older.hasEnded || newer.stateMs >= older.stateMs ? newer : older;
  }
  return best?.generation;
}

async function* readGeneration(repository: Repository, generation: Generation, atMs: number): AsyncGenerator<Frame> {
  const { chunks, checksum } = await repository.snapshot(generation);
  const run = runAt(await listRuns(repository, generation), atMs);
  for await (const changes of mapAhead(chunks, (name) => repository.read(name))) yield { changes, mark: null };
  yield { changes: new Uint8Array(), mark: { timeMs: generation.timeMs, checksum } };
  const earlier = await segmentsBefore(repository, run);
  for await (const content of mapAhead(earlier, (name) => repository.read(name))) yield* decodeFrames(content);
  const { segments, intact } = run;
  const needed = intact.slice(0, intact.findLastIndex(({ firstMarkMs }) => firstMarkMs <= atMs) + 1);
  let left = needed.length;
  let seenMs = generation.timeMs;
  for await (const content of mapAhead(needed, ({ name }) => repository.read(name))) {
    const frames = decodeFrames(content);
    seenMs = frames.findLast(({ mark }) => mark)?.mark?.timeMs ?? seenMs;
    yield* --left > 0 ? frames : frames.slice(0, frames.findLastIndex(({ mark }) => mark && mark.timeMs <= atMs) + 1);
  }
  if (intact.length < segments.length && seenMs < atMs && !intact.some(({ firstMarkMs }) => firstMarkMs > atMs)) {
    throw missingSegment(run);
  }
}

/**
 * Detects that the backup generation after the given one is lost: its segments of changes exist, but its entry in
 * `generations/` does not. Returns its start time in that case.
 */
export async function lostSuccessorMs(
  { storage }: Repository,
  all: readonly Generation[],
  { number }: Generation,
): Promise<number | undefined> {
  if (all.some((other) => other.number === number + 1)) return undefined;
  for await (const { name } of storage.list(`segments/${number + 1}`)) {
    const [, , rest = ""] = name.split("/");
    // Look for the generation again before calling it lost, because it may have begun after `all` was listed.
    const [, time] = /^\d+-(\d{1,15})-/.exec(rest) ?? [];
    if (time !== undefined) return await storage.get(`generations/${number + 1}-${rest}`) ? undefined : Number(time);
  }
  return undefined;
}

function isoTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
