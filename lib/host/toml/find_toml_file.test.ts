import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInHome } from "../../base/testing/mod.ts";
import { findTomlFile, unreadTomlFiles } from "./mod.ts";

let folder: string;

eachInHome((path) => void (folder = path));

test.each([
  [[], "cell.toml", []],
  [["cell.toml"], "cell.toml", []],
  [["CELL.Toml"], "CELL.Toml", []],
  [["Cell.toml", "cell.toml"], "cell.toml", ["Cell.toml is not read, because cell.toml is"]],
  [["Cell.toml.TXT"], "cell.toml", ["Cell.toml.TXT is not read. Rename it to cell.toml"]],
  [["cell.toml", "cell.toml.txt"], "cell.toml", ["cell.toml.txt is not read, because cell.toml is"]],
])("of %j, %s counts", (names, found, warnings) => {
  for (const name of names) writeFileSync(join(folder, name), "");
  expect(findTomlFile(folder, "cell.toml")).toBe(join(folder, found));
  expect(unreadTomlFiles(folder, "cell.toml").map((line) => line.replaceAll(`${folder}/`, ""))).toEqual(warnings);
});
