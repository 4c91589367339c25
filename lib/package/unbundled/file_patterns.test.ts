import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { filesMatching } from "./file_patterns.ts";

test("a wildcard skips Python's bytecode, which Python would replace at the first start", async () => {
  using cleanup = new DisposableStack();
  const root = cleanup.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  const source = "vendor/yaml/nodes.py";
  const bytecode = "vendor/yaml/__pycache__/nodes.cpython-311.pyc";
  for (const path of [source, bytecode]) await Bun.write(join(root, path), "");
  const matches = (pattern: string): string[] => filesMatching(join(root, pattern)).map((path) => relative(root, path));
  expect(matches("vendor/**")).toEqual([source]);
  expect(matches(bytecode)).toEqual([bytecode]);
});
