import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { dataDirectory } from "../../host/home/mod.ts";
import { textIfReadable } from "../../host/sys/mod.ts";
import { buildPackage, openPackage } from "../../package/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { TemporaryWorkingFolder } from "./temporary_working_folder.ts";

test.each(
  [
    ["passed", { a: "new", b: "a", c: "c", d: "d+", "sql/made": "packed", "sql/1": undefined }],
    ["failed", { a: "a", b: undefined, c: "c", d: "d+", "sql/made": "packed", "sql/1": undefined }],
  ] as const,
)("a command that has %s loses no data", async (outcome, expected) => {
  await using place = new TestHome();
  place.write("web/sql/1", "packed");
  const source = dirname(place.write("web/cell.toml", '[cell]\ncommand = ["true"]'));
  const data = dataDirectory("web");
  const warnings = [] as string[];
  for (const name of "acd") await Bun.write(join(data, name), name);
  const opened = await openPackage((await buildPackage(source)).sha256);
  const folder = new TemporaryWorkingFolder(opened, (line) => warnings.push(line));
  Bun.spawnSync(["sh", "-c", "mv a b; printf new >a; rm c; printf + >>d; cat sql/1 >sql/made"], { cwd: folder.path });
  folder.close(outcome);
  expect(Object.keys(expected).map((name) => textIfReadable(join(data, name)))).toEqual(Object.values(expected));
  expect([existsSync(folder.path), warnings]).toEqual([false, [expect.stringContaining("c stays")]]);
});
