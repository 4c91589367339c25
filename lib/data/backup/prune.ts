import { dirname } from "node:path";
import { expiredOf } from "./expiry.ts";
import { mapAhead } from "./map_ahead.ts";
import { type Author, type Generation, ignoreDamage, type Repository, segmentFolder } from "./repository.ts";
import type { Ages } from "./run_clock.ts";

/**
 * Matches the names of Cell's own objects, which are the only ones pruned. Captures the number of the generation that
 * wrote the object.
 */
const PRUNED_NAME = /^(?:chunks\/(\d+)\/[0-9a-f]{32}|segments\/(\d+)\/\d+-\d+-[0-9a-f]{32}-)/;
/** Matches the objects that no restore reads. Captures the number of the generation that was verified or the newest at the time. */
const RECORD_NAME = /^(?:verified|probes)\/(\d+)-\d+$/;
/** Matches the objects of resume points, of which only the newest generation's are read. Captures that number. */
const POINT_NAME = /^tables\/(\d+)\/\d+-\d+-[0-9a-f]{32}-/;

/**
 * Deletes the generations that ended at least `keepMs` before the `verified` one began, by the rule of `expiredOf`. The
 * last snapshot up to that one that lacks no file stays. Then deletes the objects that no generation needs. It is safe to
 * interrupt at any point.
 */
export async function prune(
  repository: Repository,
  author: Author,
  verified: Generation,
  { keepMs, ages }: { readonly keepMs: number; readonly ages: Ages },
  signal: AbortSignal,
): Promise<void> {
  const { storage } = repository;
  const generations = await repository.generations();
  const newest = generations.at(-1);
  if (newest === undefined || !repository.continues(newest, author)) return;
  const verifiedIndex = generations.findIndex(({ id }) => id === verified.id);
  if (verifiedIndex === -1) return;
  const ownData = [
    newest.dataHash,
    ...await Array.fromAsync(storage.list("adoptions"), ({ name }) => name.split("/")[1]),
  ];
  // In the cluster's place, a service's folder belongs to its latest writer, whatever data it had before.
  const isOwn = ({ dataHash }: Generation): boolean => repository.source === "place" || ownData.includes(dataHash);
  const history = generations.slice(0, verifiedIndex + 1).map((one) => ({ ...one, ageMs: ages[one.id] ?? 0 }));
  const expiredIds = new Set(expiredOf(history, keepMs).filter(isOwn).map(({ id }) => id));
  const needed = new Set<string>();
  let unreadableNumber = 0;
  let unexpiredNumber = newest.number;
  let hasComplete = false;
  const expired: Generation[] = [];
  for (const [index, generation] of [...generations.entries()].reverse()) {
    signal.throwIfAborted();
    const isExpired = expiredIds.has(generation.id);
    const snapshot = await repository.snapshot(generation).catch(ignoreDamage);
    const isComplete = index <= verifiedIndex && snapshot !== undefined && !snapshot.lacking?.count;
    if (isExpired && (hasComplete || !isComplete)) {
      expired.unshift(generation);
      continue;
    }
    hasComplete ||= isComplete;
    if (!isExpired) unexpiredNumber = generation.number;
    if (snapshot === undefined) unreadableNumber ||= generation.number;
    for (const name of [segmentFolder(generation.id), ...snapshot?.chunks ?? []]) needed.add(name);
  }
  for (const { id } of expired) await storage.remove(`generations/${id}`);
  const removeIfUnused = async ({ name }: { name: string }): Promise<void> => {
    // A probe from before the first generation has the number 0, and stays as long as that generation.
    if (Number(RECORD_NAME.exec(name)?.[1]) < unexpiredNumber - 1) return await storage.remove(name);
    if (Number(POINT_NAME.exec(name)?.[1]) < newest.number) return await storage.remove(name);
    const [, ofChunk, ofSegment] = PRUNED_NAME.exec(name) ?? [];
    const isUnused = ofChunk ? Number(ofChunk) > unreadableNumber && !needed.has(name) : !needed.has(dirname(name));
    if (isUnused && Number(ofChunk ?? ofSegment) < newest.number) await storage.remove(name);
  };
  for (const folder of ["segments", "chunks", "verified", "probes", "tables"]) {
    for await (const _ of mapAhead(storage.list(folder), removeIfUnused)) signal.throwIfAborted();
  }
}
