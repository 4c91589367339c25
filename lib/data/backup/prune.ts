import { dirname } from "node:path";
import { mapAhead } from "./map_ahead.ts";
import { type Author, ignoreDamage, type Repository, segmentFolder } from "./repository.ts";

/**
 * Matches the names of Cell's own objects, which are the only ones pruned. Captures the number of the generation that
 * wrote the object.
 */
const PRUNED_NAME = /^(?:chunks\/(\d+)\/[0-9a-f]{32}|segments\/(\d+)\/\d+-\d+-[0-9a-f]{32}-)/;

/**
 * Deletes the generations that ended at least `keepMs` before the newest one began, by both the owners' clocks and the
 * storage's clock. Then deletes the objects that no generation needs. It is safe to interrupt at any point.
 */
export async function prune(
  repository: Repository,
  author: Author,
  keepMs: number,
  signal: AbortSignal,
): Promise<void> {
  const { storage } = repository;
  const generations = await repository.generations();
  const newest = generations.at(-1);
  if (newest === undefined || !repository.continues(newest, author)) return;
  const ownData = [
    newest.dataHash,
    ...await Array.fromAsync(storage.list("adoptions"), ({ name }) => name.split("/")[1]),
  ];
  const needed = new Set<string>();
  let unreadableNumber = 0;
  for (const [index, generation] of generations.entries()) {
    signal.throwIfAborted();
    const isExpired = [generation, generations[index + 1] ?? newest]
      .every(({ timeMs, storedAtMs }) => timeMs < newest.timeMs - keepMs && storedAtMs < newest.storedAtMs - keepMs);
    if (isExpired && ownData.includes(generation.dataHash)) {
      await storage.remove(`generations/${generation.id}`);
      continue;
    }
    const snapshot = await repository.snapshot(generation).catch(ignoreDamage);
    if (snapshot === undefined) unreadableNumber = generation.number;
    for (const name of [segmentFolder(generation.id), ...snapshot?.chunks ?? []]) needed.add(name);
  }
  const removeIfUnused = async ({ name }: { name: string }): Promise<void> => {
    const [, ofChunk, ofSegment] = PRUNED_NAME.exec(name) ?? [];
    const isUnused = ofChunk ? Number(ofChunk) > unreadableNumber && !needed.has(name) : !needed.has(dirname(name));
    if (isUnused && Number(ofChunk ?? ofSegment) < newest.number) await storage.remove(name);
  };
  for (const folder of ["segments", "chunks"]) {
    for await (const _ of mapAhead(storage.list(folder), removeIfUnused)) signal.throwIfAborted();
  }
}
