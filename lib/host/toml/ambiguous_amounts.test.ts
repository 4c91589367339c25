import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { ambiguousAmounts } from "./mod.ts";

function warningsOf(text: string): string[] {
  const folder = mkdtempSync(`${tmpdir()}/cell-amounts-`);
  try {
    writeFileSync(`${folder}/node.toml`, text);
    return ambiguousAmounts(`${folder}/node.toml`).map((line) => line.slice(folder.length + 1));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

test("a comma before three digits and a capital M are told with their reading", () => {
  expect(warningsOf('[registry]\nkeep = "2,048MB"\nmin_age = "1M"')).toEqual([
    'node.toml:2: keep: "2,048MB" is read as 2.048MB: the comma is a decimal point. For thousands, write "2048MB"',
    'node.toml:3: min_age: "1M" is read as 1 minute. For months, write days, such as "30d"',
  ]);
});

test.each([
  'keep = "1M"',
  'keep = "1,5GB"',
  'keep = "0,125GB"',
  'min_age = "1m"',
  'min_age = "1MIN"',
  'env.AGE = "1M"',
  "keep =",
])(
  "%s gets no warning",
  (line) => expect(warningsOf(`[registry]\n${line}`)).toEqual([]),
);
