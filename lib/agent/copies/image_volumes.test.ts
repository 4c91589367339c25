import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { assertFillsVolume } from "./image_volumes.ts";

let root: string;
eachInFolder((folder) => root = folder);

test("a folder that is pushed to an image has to be empty, or to have one of its volumes", () => {
  const push = (): void => assertFillsVolume(root, ["/data", "/logs"]);
  expect(push).not.toThrow();
  writeFileSync(join(root, "orders.db"), "");
  expect(push).toThrow("Move its files into volumes/data and volumes/logs");
  expect(() => assertFillsVolume(root, [])).not.toThrow();
  mkdirSync(join(root, "volumes/data"), { recursive: true });
  expect(push).not.toThrow();
});
