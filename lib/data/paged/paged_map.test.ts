import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { Random } from "../../base/sim/mod.ts";
import { PAGE_BYTES } from "./page.ts";
import { type Codec, HEAP_ENTRIES_MAX, PagedMap } from "./paged_map.ts";

const LETTERS = ["a", "b", "/", " ", "!", '"', "\\", "\n", "\t", "é", "😀", "\udc80"];
const STAYS = "stays";
const CODEC: Codec<string, string> = { encode: (value) => value === STAYS ? undefined : value, decode: (text) => text };

function randomKey(random: Random): string {
  return Array.from({ length: random.integer(0, 5) }, () => random.pick(LETTERS)).join("");
}

/** Makes the same change in both maps. */
function change(map: PagedMap<string>, model: Map<string, string>, random: Random, deletedShare = 0.3): string {
  const key = randomKey(random);
  if (random.integer(0, 99) < 100 * deletedShare) expect(map.delete(key)).toBe(model.delete(key));
  else {
    const isLong = random.integer(0, 500) === 0;
    const value = isLong ? "x".repeat(PAGE_BYTES) : random.pick([STAYS, "", key, key.repeat(9), "y".repeat(200)]);
    for (const one of [map, model]) one.set(key, value);
  }
  return key;
}

function expectEqual(map: PagedMap<string>, model: ReadonlyMap<string, string>): void {
  for (const prefix of ["", "a", "a/", '"', "\udc80/"]) {
    const keys = [...map.keys(prefix)];
    expect(keys.toSorted()).toEqual([...model.keys()].filter((key) => key.startsWith(prefix)).sort());
    expect([...map.values(prefix)]).toEqual(keys.map((key) => model.get(key)!));
  }
  expect([...model].filter(([key, value]) => map.get(key) !== value)).toEqual([]);
  expect(map.size).toBe(model.size);
}

function filled(random: Random): [PagedMap<string>, Map<string, string>] {
  const [map, model] = [new PagedMap(CODEC), new Map<string, string>()];
  for (let count = 0; count < 12 * HEAP_ENTRIES_MAX; count++) change(map, model, random);
  expect(map.valuesInHeap().length).toBeLessThan(model.size);
  return [map, model];
}

test.each([1, 2])("a map and its clone each behave like a Map (seed %d)", (seed) => {
  const random = new Random(seed);
  const [map, model] = filled(random);
  const [clone, clonedModel] = [map.clone(), new Map(model)];
  for (let count = 0; count < 8 * HEAP_ENTRIES_MAX; count++) change(map, model, random, 0.6);
  expectEqual(map, model);
  for (const key of map.keys()) map.delete(key);
  map.pageOut();
  expectEqual(map, new Map());
  for (let count = 0; count < 4 * HEAP_ENTRIES_MAX; count++) change(clone, clonedModel, random);
  expectEqual(clone, clonedModel);
});

test.each([1, 2])("an iteration yields each lasting key once while the map changes (seed %d)", (seed) => {
  const random = new Random(seed);
  const [map, model] = filled(random);
  const lasting = new Set(model.keys());
  const seen: string[] = [];
  const values = map.values();
  for (const key of map.keys()) {
    expect(model.has(key)).toBe(true);
    seen.push(key);
    for (let count = 0; count < 3; count++) {
      const changed = change(map, model, random, 0.5);
      if (!model.has(changed)) lasting.delete(changed);
    }
  }
  expect([lasting.difference(new Set(seen)).size, new Set(seen).size]).toEqual([0, seen.length]);
  expect([...values].sort()).toEqual([...model.values()].sort());
});

test("an iteration yields the present value of a key that was paged out meanwhile", () => {
  const map = new PagedMap<string>();
  for (const key of ["a", "b"]) map.set(key, "old");
  map.pageOut();
  const values = map.values();
  values.next();
  map.set("b", "new");
  map.pageOut();
  expect([...values]).toEqual(["new"]);
});

test("a path comes before those below it", () => {
  const map = new PagedMap<number>();
  for (const key of ["a/b/c", "a b", "a/b", "a!", "a"]) map.set(key, 1);
  map.pageOut();
  expect([...map.keys()].filter((key) => /^a(\/|$)/.test(key))).toEqual(["a", "a/b", "a/b/c"]);
});

test("a full disk loses nothing", () => {
  using refused = spyOn(fs, "writeSync").mockImplementation(() => {
    throw Object.assign(new Error("no space"), { code: "ENOSPC" });
  });
  expectEqual(...filled(new Random(1)));
  expect(refused).toHaveBeenCalled();
});

test.if(process.platform === "linux")("a damaged page ends the process", () => {
  const script = `
    import { readdirSync, readlinkSync, writeFileSync } from "node:fs";
    import { PagedMap } from ${JSON.stringify(`${import.meta.dir}/paged_map.ts`)};
    const map = new PagedMap();
    map.set("a", 1);
    map.pageOut();
    const isPages = (path) => { try { return /\\.pages-.*deleted/.test(readlinkSync(path)); } catch {} };
    const path = readdirSync("/proc/self/fd").map((fd) => "/proc/self/fd/" + fd).find(isPages);
    writeFileSync(path, '\\n"a"\\t2');
    try { console.log(map.get("a")); } catch { console.log("caught"); }`;
  const { exitCode, stdout, stderr } = Bun.spawnSync([process.execPath, "-e", script]);
  expect([exitCode, `${stdout}`, `${stderr}`]).toEqual([1, "", expect.stringContaining("it is damaged")]);
});
