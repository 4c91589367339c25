/**
 * A bridge is a run of segments that a new owner appends to the newest generation, from a resume point, until its own
 * snapshot is stored. Its objects have names of their own, so a former owner that still writes cannot disturb it.
 */
import { CellError } from "../../base/mod.ts";
import type { FileTable } from "../changes/mod.ts";
import { type Author, type Generation, isTextList, type Repository } from "./repository.ts";
import { lastPoint } from "./resume_points.ts";
import { bridgePrefix, listRuns, type Run } from "./segment_listing.ts";
import type { RunStart } from "./segment_writer.ts";
import { isSmall } from "./snapshot_basis.ts";

/**
 * Begins a bridge, and returns the table of the state on which its first batch has to build. Returns undefined if the
 * backup does not prove any state, or needs no bridge. Throws the storage's errors, and DATA_LOSS.
 */
export async function beginBridge(
  repository: Repository,
  author: Author,
): Promise<{ start: RunStart; table: FileTable } | undefined> {
  const generation = (await repository.generationsOfAnyKey()).at(-1);
  // Segments under a new key would look like damage to the key of their generation.
  if (generation?.keyId !== repository.key.id || !repository.continues(generation, author)) return undefined;
  const [{ basis }, runs] = await Promise.all([repository.snapshot(generation), listRuns(repository, generation)]);
  if (basis === undefined) return undefined;
  // A restore would prefer the bridge of a later owner to this one.
  if (runs.some(({ bridge }) => bridge !== undefined && bridge.epoch > author.epoch)) return undefined;
  // With a clock that is behind, this bridge would hide the former owner's last states.
  const timeMs = lastTimeMs(generation, runs);
  if (Date.now() < timeMs) return undefined;
  const stored = new Set(runs.flatMap(({ segments }) => segments.map(({ name }) => name)));
  const point = await lastPoint(repository, generation.id, stored);
  if (point === undefined || (point.segments.length === 0 && isSmall(basis))) return undefined;
  const prefix = bridgePrefix(generation, author.epoch, runs.length);
  await repository.writeNote(startName(prefix), { segments: point.segments });
  const start = { generationId: generation.id, prefix, earlierSegments: point.segments, timeMs, lacking: undefined };
  return { start, table: point.table };
}

/** Returns the names of the segments between the snapshot and a run. Throws DATA_LOSS. */
export async function segmentsBefore(repository: Repository, { bridge, prefix }: Run): Promise<readonly string[]> {
  if (bridge === undefined) return [];
  const { segments } = await repository.readNote(startName(prefix));
  if (isTextList(segments)) return segments;
  throw new CellError("DATA_LOSS", `the backup's object ${startName(prefix)} is missing or damaged`);
}

function startName(prefix: string): string {
  return `${prefix}start`;
}

function lastTimeMs(generation: Generation, runs: readonly Run[]): number {
  const times = runs.flatMap(({ segments }) => segments.map(({ firstMarkMs }) => firstMarkMs));
  return times.reduce((last, timeMs) => timeMs > last ? timeMs : last, generation.timeMs);
}
