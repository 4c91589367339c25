import { expect, test } from "bun:test";
import { lostProtections } from "./lost_protections.ts";

type Row = [key: string, before: string | null, after: string | null];

function lost(...rows: Row[]): string[] {
  return lostProtections("web", rows.map(([key, before, after]) => ({ key, before, after })));
}

test.each<Row>([
  ["http.password", "A", null],
  ["http.allow_from", '["10.0.0.0/8"]', null],
  ["http.allow_from", '["10.0.0.0/16"]', '["10.0.0.0/8"]'],
  ["access.allow", '["a"]', null],
  ["access.allow", '["a"]', '["b","a"]'],
  ["sandbox", "own files", "none"],
  ["capsid.sandbox", null, "landlock"],
  ["capsid.network", "none", null],
  ["capsid.write", '["/srv/a"]', '["/srv"]'],
  ["data", "copied", null],
  ["data.copies", null, "2"],
  ["data.min_copies", null, "1"],
  ["data.backup", "/b", null],
  ["data.backup_keep", null, "24h"],
])("%s is loosened from %s to %s, and not the other way", (key, before, after) => {
  expect(lost([key, before, after])).toHaveLength(1);
  expect(lost([key, after, before])).toEqual([]);
});

test("a first list for anyone and its removal are no loss", () => {
  expect(lost(["access.allow", null, '["*@*"]'])).toEqual([]);
  expect(lost(["access.allow", '["*@*"]', null])).toEqual([]);
});

test("the keys of a new table, another order and another secret loosen nothing", () => {
  expect(lost(["sandbox", "whole machine", "own files"], ["capsid.read", null, '["/srv"]'])).toEqual([]);
  expect(lost(["data", null, "copied"], ["data.copies", null, "1"])).toEqual([]);
  expect(lost(["access.allow", '["a","b"]', '["b","a"]'], ["http.password", "A", "B"])).toEqual([]);
});
