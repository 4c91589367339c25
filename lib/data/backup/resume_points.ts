/**
 * A resume point is the table of one state of a backup, with the segments that lead from the snapshot to that state. The
 * next owner reads its folder's difference from the table, as for a follower. So it need not know how its data relates
 * to that state: the difference also undoes the writes that a failover has lost.
 */
import { MIB } from "../../base/mod.ts";
import { CHANGE_FORMAT, decodeTable, encodeTable, type FileTable } from "../changes/mod.ts";
import { mapAhead } from "./map_ahead.ts";
import { isTextList, type Repository } from "./repository.ts";

const PART_BYTES = 2 * MIB;
const TRIED_POINTS_MAX = 8;

/** A stored state from which a backup can go on. */
export interface ResumePoint {
  readonly table: FileTable;
  /** The names of the segments between the snapshot and this state. The last one ends with the state. */
  readonly segments: readonly string[];
}

/** Stores the state that `segments` lead to in the generation `id`. The table must not change meanwhile. */
export async function storePoint(
  repository: Repository,
  id: string,
  segments: readonly string[],
  table: FileTable,
): Promise<void> {
  const parts: string[] = [];
  for await (const part of encodeTable(table, { pieceBytes: PART_BYTES })) {
    parts.push(`${tableFolder(id)}/${repository.key.hash(part)}`);
    await repository.write(parts.at(-1)!, part);
  }
  const name = `${tableFolder(id)}/point-${segments.length}-${crypto.randomUUID().slice(0, 8)}`;
  await repository.writeNote(name, { format: CHANGE_FORMAT, checksum: table.checksum, parts, segments });
}

/**
 * Returns the last resume point of the generation `id` that needs only segments that are `stored`; with an empty set,
 * that of the snapshot. A point is written before its last segment, which may never have followed. Throws like
 * `Repository.read`.
 */
export async function lastPoint(
  repository: Repository,
  id: string,
  stored: ReadonlySet<string>,
): Promise<ResumePoint | undefined> {
  const points: { name: string; count: number }[] = [];
  for await (const { name } of repository.storage.list(tableFolder(id))) {
    const count = Number(/\/point-(\d{1,15})-[0-9a-f]{8}$/.exec(name)?.[1]);
    if (count <= stored.size) points.push({ name, count });
  }
  for (const { name } of points.sort((one, other) => other.count - one.count).slice(0, TRIED_POINTS_MAX)) {
    const { format, checksum, parts, segments } = await repository.readNote(name);
    if (format !== CHANGE_FORMAT || !isTextList(parts) || !isTextList(segments)) continue;
    if (!segments.every((segment) => stored.has(segment))) continue;
    const table = await decodeTable(mapAhead(parts, (part) => repository.read(part)));
    if (table.checksum === checksum) return { table, segments };
  }
  return undefined;
}

function tableFolder(id: string): string {
  return `tables/${id.replace("-", "/")}`;
}
