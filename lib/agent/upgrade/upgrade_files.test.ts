import { expect, spyOn, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { GIB, MIB, YIELD_INTERVAL_MS } from "../../base/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import { sha256OfFile } from "../../host/sys/mod.ts";
import { assertSpace, explainedIfFull, keepPrevious, previousPath } from "./upgrade_files.ts";

let binary: string;
eachInFolder((folder) => writeFileSync(binary = join(folder, "cell"), "installed"));

test("the previous binary is the one that runs, also if another one was installed over it", () => {
  writeFileSync(`${binary}-running`, "running");
  keepPrevious(binary, binary);
  keepPrevious(binary, `${binary}-running`);
  expect([binary, previousPath(binary)].map((path) => readFileSync(path, "utf8"))).toEqual(["installed", "running"]);
});

test("the event loop keeps turning while a binary is hashed", async () => {
  const bytes = new Uint8Array(16 * MIB);
  writeFileSync(binary, bytes);
  let nowMs = 0;
  let turns = 0;
  using _slowMachine = spyOn(performance, "now").mockImplementation(() => nowMs += YIELD_INTERVAL_MS);
  const hashed = sha256OfFile(binary);
  for (; Bun.peek.status(hashed) === "pending"; turns++) await new Promise(setImmediate);
  expect(await hashed).toBe(Bun.SHA256.hash(bytes, "hex"));
  expect(turns).toBeGreaterThanOrEqual(8);
});

test("a full disk is named with the folder and the size", () => {
  const words = `${dirname(binary)} is too full: the upgrade needs ${2 ** 40} MiB there. Nothing was changed`;
  assertSpace(binary, binary, 1);
  expect(() => assertSpace(binary, binary, GIB * GIB)).toThrow(words);
  const full = Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  expect(`${explainedIfFull(full, binary, binary, GIB * GIB)}`).toContain(words);
});
