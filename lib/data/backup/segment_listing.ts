import { CellError } from "../../base/mod.ts";
import { type Generation, type Repository, segmentFolder } from "./repository.ts";

/** An object with batches of changes. */
export interface Segment {
  readonly name: string;
  readonly index: number;
  /** The time at which the segment's first batch of changes ends, or NaN if no batch ends in the segment. */
  readonly firstMarkMs: number;
}

/** The objects that followed a generation's snapshot, in order. */
export interface SegmentListing {
  readonly segments: readonly Segment[];
  /** The segments before the first missing one. */
  readonly intact: readonly Segment[];
  /** A note for each segment in which the lacking files have changed. */
  readonly notes: readonly Pick<Segment, "name" | "index">[];
  /** The time up to which the generation has all writes, if its owner could end it. Otherwise 0. */
  readonly endedMs: number;
}

/** Lists the objects in a generation's `segmentFolder`. */
export async function listSegments({ storage }: Repository, { id }: Generation): Promise<SegmentListing> {
  const segments: Segment[] = [];
  const notes: SegmentListing["notes"][number][] = [];
  let endedMs = 0;
  for await (const { name } of storage.list(segmentFolder(id))) {
    const [, index, time] = /\/(\d+)-(\d+|part)$/.exec(name) ?? [];
    if (index !== undefined) segments.push({ name, index: Number(index), firstMarkMs: Number(time) });
    const [, kind, number] = /\/(lacking|ended)-(\d{1,15})$/.exec(name) ?? [];
    if (kind === "lacking") notes.push({ name, index: Number(number) });
    if (kind === "ended") endedMs = Number(number);
  }
  for (const list of [segments, notes]) list.sort((one, other) => one.index - other.index);
  return { segments, intact: segments.filter(({ index }, position) => index === position), notes, endedMs };
}

/** The error for a listing in which not all segments are intact. */
export function missingSegment({ id }: Generation, { intact }: SegmentListing): CellError {
  return new CellError("DATA_LOSS", `the backup's object ${intact.length} of ${segmentFolder(id)} is missing`);
}
