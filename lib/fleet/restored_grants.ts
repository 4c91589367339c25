/**
 * Keeps a node's file from letting people in again. The file cannot know which of its grants have ended since, so they
 * give way to those of the home that it replaces, and to those that other members send. Removals would not do: they
 * would also end the grants that those members still have.
 */
import { compareText, ifWellFormed, orElse } from "../base/mod.ts";
import { ACCESS_GRANT, type GrantVersion } from "./access_grants.ts";
import { readRecord, type StoredEntry } from "./core/mod.ts";
import { readRecordFile, writeRecordFile } from "./record_file.ts";

/**
 * Replaces the grants in the record file `restored` with those in `present`, if that is of the same cluster. Returns the
 * people who have no access for that reason. Throws like `readRecordFile` for the first file.
 */
export function replaceGrants(restored: string, present: string): string[] {
  const then = readRecordFile(restored);
  if (then === undefined) return [];
  const now = orElse(() => readRecordFile(present), undefined);
  const known = now?.cluster === then.cluster ? now.entries.filter((entry) => versionIn(entry) !== undefined) : [];
  const entries = [...then.entries.filter((entry) => versionIn(entry)?.isRemoval !== false), ...known];
  writeRecordFile(restored, { cluster: then.cluster, entries });
  return [...peopleIn(then.entries).difference(peopleIn(entries))].sort(compareText);
}

function peopleIn(entries: readonly StoredEntry[]): Set<string> {
  const versions = entries.flatMap((entry) => versionIn(entry) ?? []).sort((one, other) => one.number - other.number);
  const newest = new Map(versions.map((version) => [version.name, version]));
  return new Set(newest.values().filter(({ isRemoval }) => !isRemoval).map(({ name }) => name));
}

function versionIn({ kind, bytes }: StoredEntry): GrantVersion | undefined {
  const body = kind === "record" ? ifWellFormed(() => readRecord(bytes))?.body : undefined;
  if (body?.kind !== "extension" || body.type !== ACCESS_GRANT.name) return undefined;
  return orElse(() => {
    const { number, grant } = JSON.parse(new TextDecoder().decode(body.payload));
    return { name: body.key, number, isRemoval: grant === undefined };
  }, undefined);
}
