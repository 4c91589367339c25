/**
 * Sends a table to a node that has a similar one. That node sends its `digests`. The answer's first piece has a byte for
 * each bucket, which is 1 if the digests differ. The other pieces are a table of these buckets, of all hard links
 * and of all foreign folders.
 */
import { MalformedError } from "../../base/mod.ts";
import { bucketOf, BUCKETS } from "./bucket_digests.ts";
import { FileTable } from "./file_table.ts";
import { isForeignFolder } from "./foreign_folders.ts";

/** Encodes the difference from the table that has these digests. Throws MalformedError. */
export function encodeDifference(table: FileTable, digests: Uint8Array): Uint8Array[] {
  if (digests.length !== 8 * BUCKETS) throw new MalformedError(`a table's digests have ${digests.length} bytes`);
  const [ours, theirs] = [table.digests, digests].map((bytes) => new BigUint64Array(new Uint8Array(bytes).buffer));
  const differs = Uint8Array.from(ours!, (digest, bucket) => Number(digest !== theirs![bucket]));
  const isSent = (path: string): boolean =>
    differs[bucketOf(path)] === 1 || table.hardLinks.namesOf(path).size > 0 || isForeignFolder(table, path);
  return [differs, ...table.encode(isSent)];
}

/** Returns the table whose difference from `base` was encoded. Throws MalformedError. */
export function decodeDifference(base: FileTable, [differs, ...pieces]: readonly Uint8Array[]): FileTable {
  if (differs?.length !== BUCKETS) throw new MalformedError("a table's difference lacks its list of buckets");
  const part = FileTable.decode(pieces);
  // An entry that is replaced keeps its place, so each folder stays before its contents.
  const table = base.clone(({ path }) => differs[bucketOf(path)] === 0 || part.entries.has(path));
  for (const entry of part.entries.values()) table.set(entry);
  for (const [path] of base.hardLinks.pairs()) table.hardLinks.delete(path);
  for (const [path, from] of part.hardLinks.pairs()) table.hardLinks.add(path, from);
  return table;
}
