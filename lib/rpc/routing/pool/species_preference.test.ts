import { expect, test } from "bun:test";
import { SchemaMismatches, speciesInOrder } from "./species_preference.ts";

const OLD = { species: "old", release: 1 };
const NEW = { species: "new", release: 3 };
const NEWER = { species: "newer", release: 4 };

test("without a pin the species of the newest release comes first", () => {
  expect(speciesInOrder([OLD, NEWER, NEW, OLD], undefined)).toEqual(["newer", "new", "old"]);
  expect(speciesInOrder([], undefined)).toEqual([]);
});

test("a species is as new as its newest release", () => {
  expect(speciesInOrder([NEW, OLD, { species: "old", release: 9 }], undefined)).toEqual(["old", "new"]);
});

test("the species that the caller was compiled against comes first while it runs", () => {
  expect(speciesInOrder([OLD, NEW, NEWER], "old")).toEqual(["old", "newer", "new"]);
  expect(speciesInOrder([NEW, NEWER], "old")).toEqual(["newer", "new"]);
});

test("an instance that does not say what it runs is older than any release", () => {
  const bare = { species: undefined, release: undefined };
  expect(speciesInOrder([bare, OLD], undefined)).toEqual(["old", undefined]);
  expect(speciesInOrder([bare], "old")).toEqual([undefined]);
});

test("a method that did not fit a species is not tried on it again, others are", () => {
  const mismatches = new SchemaMismatches();
  expect(mismatches.isEmpty).toBe(true);
  mismatches.add("new", "greet");
  expect(mismatches.isEmpty).toBe(false);
  expect(mismatches.fitting(["new", "old"], "greet")).toEqual(["old"]);
  expect(mismatches.fitting(["new", "old"], "other")).toEqual(["new", "old"]);
  expect(mismatches.fitting(["new", "old"], undefined)).toEqual(["new", "old"]);
});

test("an instance that does not say what it runs may fit the next time", () => {
  const mismatches = new SchemaMismatches();
  mismatches.add(undefined, "greet");
  expect(mismatches.isEmpty).toBe(true);
  expect(mismatches.fitting([undefined], "greet")).toEqual([undefined]);
});

test("what is remembered is bounded", () => {
  const mismatches = new SchemaMismatches();
  for (let n = 0; n <= 1_024; n++) mismatches.add("new", `method${n}`);
  expect(mismatches.fitting(["new"], "method0")).toEqual(["new"]);
  expect(mismatches.fitting(["new"], "method1024")).toEqual([]);
});
