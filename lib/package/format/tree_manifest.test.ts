import { expect, test } from "bun:test";
import { modesOf, parseTree } from "./tree_manifest.ts";

const TREE = { folder: "app", options: {}, links: {}, executables: [], native: {}, shown: {} };

test.each([[{ a: 0o4755 }], [{ a: "644" }], [{ a: -1 }], [[0o644]]])("the modes %j are refused", (modes) => {
  expect(() => parseTree({ ...TREE, modes }, ["app/a"])).toThrow("tree.modes");
});

test("modes apply only to the tree's own files, and never lock the agent out", () => {
  const files = { "app/sub/a": "", "schema.json": "" };
  const tree = parseTree({ ...TREE, modes: { "sub": 0o055, "sub/a": 0o044, "..": 0o777 } }, Object.keys(files));
  expect(Object.fromEntries(modesOf(tree, files))).toEqual({ "app": 0o755, "app/sub": 0o755, "app/sub/a": 0o444 });
  expect(modesOf(TREE, files).size).toBe(0);
});
