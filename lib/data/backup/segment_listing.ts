import { CellError, compareText } from "../../base/mod.ts";
import { type Generation, type Repository, segmentFolder } from "./repository.ts";

/** Splits an object's name into its run's prefix, the epoch and sequence number of a bridge, and the rest. */
const OBJECT_NAME = /^(.*\/(?:bridge-(\d{1,16})-(\d{1,15})-[0-9a-f]{8}\.)?)([^/]+)$/;

/** An object with batches of changes. */
export interface Segment {
  readonly name: string;
  readonly index: number;
  /** The time at which the segment's first batch of changes ends, or NaN if no batch ends in the segment. */
  readonly firstMarkMs: number;
}

/** A period in which the data changed, and of which the backup has no state. */
export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The objects that one writer has appended to a generation, in order: the snapshot's writer, or that of a bridge. */
export interface Run {
  /** The beginning of the objects' names. */
  readonly prefix: string;
  readonly bridge: { readonly epoch: number; readonly sequence: number } | undefined;
  readonly segments: readonly Segment[];
  /** The segments before the first missing one. */
  readonly intact: readonly Segment[];
  /** A note for each segment in which the lacking files have changed. */
  readonly notes: readonly Pick<Segment, "name" | "index">[];
  readonly gaps: readonly Gap[];
  /** The time up to which the run has all writes, if its owner could end it. Otherwise 0. */
  readonly endedMs: number;
}

/** Lists a generation's runs: first that of the snapshot's writer, and then the bridges, oldest first. */
export async function listRuns({ storage }: Repository, { id }: Generation): Promise<[Run, ...Run[]]> {
  const names = await Array.fromAsync(storage.list(segmentFolder(id)), ({ name }) => name);
  const byPrefix = Map.groupBy(names, (name) => OBJECT_NAME.exec(name)?.[1] ?? "");
  const bridges = [...byPrefix].map(([prefix, names]) => runOf(prefix, names)).filter(({ bridge }) => bridge);
  bridges.sort((one, other) =>
    one.bridge!.epoch - other.bridge!.epoch || one.bridge!.sequence - other.bridge!.sequence ||
    compareText(one.prefix, other.prefix)
  );
  const prefix = `${segmentFolder(id)}/`;
  return [runOf(prefix, byPrefix.get(prefix) ?? []), ...bridges];
}

/** Returns the prefix for a new bridge. Cell 0.3.0 reads no object with such a name, and prunes it with its generation. */
export function bridgePrefix({ id }: Generation, epoch: number, sequence: number): string {
  return `${segmentFolder(id)}/bridge-${epoch}-${sequence}-${crypto.randomUUID().slice(0, 8)}.`;
}

/** Returns the run that has a generation's last state at or before `atMs`. A later owner's state counts as later. */
export function runAt(runs: readonly [Run, ...Run[]], atMs: number): Run {
  return runs.findLast(({ segments }) => segments.some(({ firstMarkMs }) => firstMarkMs <= atMs)) ?? runs[0];
}

/** The error for a run in which not all segments are intact. */
export function missingSegment({ prefix, intact }: Run): CellError {
  return new CellError("DATA_LOSS", `the backup's object ${intact.length} of ${prefix.slice(0, -1)} is missing`);
}

function runOf(prefix: string, names: readonly string[]): Run {
  const segments: Segment[] = [];
  const notes: Run["notes"][number][] = [];
  const gaps: Gap[] = [];
  let endedMs = 0;
  for (const name of names) {
    const rest = name.slice(prefix.length);
    const [, index, time] = /^(\d+)-(\d+|part)$/.exec(rest) ?? [];
    if (index !== undefined) segments.push({ name, index: Number(index), firstMarkMs: Number(time) });
    const [, kind, number] = /^(lacking|ended)-(\d{1,15})$/.exec(rest) ?? [];
    if (kind === "lacking") notes.push({ name, index: Number(number) });
    if (kind === "ended") endedMs = Number(number);
    const [, from, to] = /^gap-(\d{1,15})-(\d{1,15})$/.exec(rest) ?? [];
    if (from !== undefined) gaps.push({ fromMs: Number(from), toMs: Number(to) });
  }
  for (const list of [segments, notes]) list.sort((one, other) => one.index - other.index);
  const [, , epoch, sequence] = OBJECT_NAME.exec(names[0] ?? "") ?? [];
  const bridge = epoch === undefined ? undefined : { epoch: Number(epoch), sequence: Number(sequence) };
  const intact = segments.filter(({ index }, position) => index === position);
  return { prefix, bridge, segments, intact, notes, gaps, endedMs };
}
