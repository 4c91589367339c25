import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { eachInFolder, rejection } from "../../base/testing/mod.ts";
import { withImportAdvice } from "./import_advice.ts";

let folder: string;
eachInFolder((path) => folder = path);

test.each([
  [["package.json", "index.js"], { warnings: 0, isAdvised: true }],
  [["package.json", "vite.config.ts"], { warnings: 0, isAdvised: true }],
  [["package.json", "index.js", "Procfile"], { warnings: 1, isAdvised: true }],
  [["package.json", "index.ts"], { warnings: 0, isAdvised: false }],
  [["package.json", "index.js", "Procfile", "cell.toml"], { warnings: 0, isAdvised: false }],
])("a failed deploy of %j", async (names, expected) => {
  for (const name of names) writeFileSync(join(folder, name), name === "Procfile" ? "web: node ." : "{}");
  let warnings = 0;
  const fail = (): Promise<void> => Promise.reject(new CellError("ABORTED", "it crashed"));
  const { message } = await rejection(withImportAdvice({ emit: () => void warnings++ }, folder, fail));
  expect({ warnings, isAdvised: message.includes("cell import") }).toEqual(expected);
});
