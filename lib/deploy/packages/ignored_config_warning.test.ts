import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { TestHome } from "../../service/testing/mod.ts";
import { ignoredConfigWarning } from "./ignored_config_warning.ts";

test.each([
  ['[cell.capsid]\nnetwork = "none"', /runs without its \[cell.capsid\]\. Move it/],
  ['[cell]\nentry = "src/deep.ts"\n[cell.access]\nallow = []', /without its \[cell.access\]\. Deploy the folder/],
  ["[cell.data]", /without its \[cell.data\]/],
  ["[app]", /^$/],
  ["[cell.capsid", /is not read/],
  ['[cell]\nentry = "other.ts"\n[cell.capsid]', /^$/],
  ['[cell]\nname = "shop"', /^$/],
])("a cell.toml above the source is named if it would guard the service: %j", async (text, warning) => {
  await using place = new TestHome();
  const folder = join(place.folder, "src");
  mkdirSync(folder);
  writeFileSync(join(place.folder, "cell.toml"), text);
  expect(ignoredConfigWarning(join(folder, "deep.ts"), folder).join()).toMatch(warning);
  writeFileSync(join(folder, "cell.toml"), "");
  expect(ignoredConfigWarning(join(folder, "deep.ts"), folder)).toEqual([]);
});
