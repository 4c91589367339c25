/**
 * A resume point is the table of one state of a backup, with the segments that lead from the snapshot to that state. The
 * next owner reads its folder's difference from the table, as for a follower. So it need not know how its data relates
 * to that state: the difference also undoes the writes that a failover has lost.
 */
import { MIB } from "../../base/mod.ts";
import { CHANGE_FORMAT, FileTable } from "../changes/mod.ts";
import { mapAhead } from "./map_ahead.ts";
import { isTextList, type Repository } from "./repository.ts";

const PART_BYTES = 2 * MIB;

/** A state of a backup, ready to be stored. */
export interface EncodedPoint {
  /** The result of `FileTable.encode`. */
  readonly table: Uint8Array;
  readonly checksum: string;
}

/** A stored state from which a backup can go on. */
export interface ResumePoint {
  readonly table: FileTable;
  /** The names of the segments between the snapshot and this state. The last one ends with the state. */
  readonly segments: readonly string[];
}

/** Encodes the present state of a table. Returns undefined for an older format, which leaves out names and attributes. */
export function encodePoint(table: FileTable): EncodedPoint | undefined {
  if (table.format !== CHANGE_FORMAT) return undefined;
  return { table: Buffer.concat(table.encode()), checksum: table.checksum };
}

/** Stores the state that `segments` lead to in the generation `id`. */
export async function storePoint(
  repository: Repository,
  id: string,
  segments: readonly string[],
  { table, checksum }: EncodedPoint,
): Promise<void> {
  const parts: string[] = [];
  for (let at = 0; at < table.length; at += PART_BYTES) {
    const part = table.subarray(at, at + PART_BYTES);
    parts.push(`${tableFolder(id)}/${repository.key.hash(part)}`);
    await repository.write(parts.at(-1)!, part);
  }
  const name = `${tableFolder(id)}/point-${segments.length}-${crypto.randomUUID().slice(0, 8)}`;
  await repository.writeNote(name, { format: CHANGE_FORMAT, checksum, parts, segments });
}

/** Lists the resume points of the generation `id`, by their number of segments. That of the snapshot has none. */
export async function listPoints({ storage }: Repository, id: string): Promise<Map<number, string>> {
  const points: [number, string][] = [];
  for await (const { name } of storage.list(tableFolder(id))) {
    const [, count] = /\/point-(\d{1,15})-[0-9a-f]{8}$/.exec(name) ?? [];
    if (count !== undefined) points.push([Number(count), name]);
  }
  return new Map(points.sort(([one], [other]) => one - other));
}

/** Reads a resume point. Returns undefined if it is of another format or damaged, or throws like `Repository.read`. */
export async function readPoint(repository: Repository, name: string): Promise<ResumePoint | undefined> {
  const { format, checksum, parts, segments } = await repository.readNote(name);
  if (format !== CHANGE_FORMAT || !isTextList(parts) || !isTextList(segments)) return undefined;
  const table = FileTable.decode(await Array.fromAsync(mapAhead(parts, (part) => repository.read(part))));
  return table.checksum === checksum ? { table, segments } : undefined;
}

function tableFolder(id: string): string {
  return `tables/${id.replace("-", "/")}`;
}
