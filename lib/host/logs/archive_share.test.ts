import { expect, test } from "bun:test";
import { DAY, MIB } from "../../base/mod.ts";
import { archiveLimit, piecesToRemove, type StoredPiece } from "./archive_share.ts";

const NOW_MS = 100 * DAY;

function pieces(owner: string, count: number, ageMs: number, sizeBytes = MIB): StoredPiece[] {
  return Array.from({ length: count }, (_, index) => ({ owner, sizeBytes, archivedMs: NOW_MS - ageMs + index }));
}

test.each([
  ["a twentieth of the disk", 20_000, 15_000, 0, 1000],
  ["no more than 4 GiB", 1_000_000, 900_000, 0, 4096],
  ["what it has, on a full disk", 20_000, 10, 300, 300],
  ["what leaves its own share free", 20_000, 1200, 300, 500],
  ["what leaves 1 GiB of a large disk free", 1_000_000, 2048, 0, 1024],
])("the archive may take %s", (_, size, free, used, limit) => {
  expect(archiveLimit({ sizeBytes: size * MIB, freeBytes: free * MIB }, used * MIB)).toBe(limit * MIB);
});

test("a piece goes after 14 days, and not before", () => {
  const [old, young] = [pieces("web", 2, 14.1 * DAY), pieces("web", 2, 13.9 * DAY)];
  expect(piecesToRemove([...young, ...old], Infinity, NOW_MS)).toEqual(old);
});

test("a noisy service loses its own oldest pieces, although those of the others are older", () => {
  const noisy = pieces("noisy", 200, DAY);
  const all = [...pieces("quiet", 10, 10 * DAY), ...noisy, ...pieces("other", 20, 5 * DAY)];
  expect(piecesToRemove(all, 100 * MIB, NOW_MS)).toEqual(noisy.slice(0, 140));
});

test("two noisy services end level", () => {
  const removed = piecesToRemove([...pieces("a", 100, DAY), ...pieces("b", 60, DAY)], 100 * MIB, NOW_MS);
  expect(Object.groupBy(removed, ({ owner }) => owner)).toMatchObject({ a: { length: 55 }, b: { length: 15 } });
});

test("tiny pieces are bounded in number, and a limit of nothing removes all", () => {
  expect(piecesToRemove(pieces("a", 1000, DAY, 100), 10 * MIB, NOW_MS)).toHaveLength(1000 - 144);
  expect(piecesToRemove(pieces("a", 3, DAY), 0, NOW_MS)).toHaveLength(3);
});
