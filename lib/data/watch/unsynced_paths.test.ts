import { expect, test } from "bun:test";
import { UNSYNCED_PATHS_MAX, UnsyncedPaths } from "./unsynced_paths.ts";

test("a sync covers only earlier changes, and the paths are unknown at first and beyond the limit", () => {
  const paths = new UnsyncedPaths();
  paths.add("before");
  paths.add("again");
  const endFirst = paths.beginSync();
  paths.add("again");
  expect(paths.list()).toBeUndefined();
  endFirst();
  expect(paths.list()).toEqual(["again"]);

  const endSecond = paths.beginSync();
  for (let count = 0; count < UNSYNCED_PATHS_MAX; count++) paths.add(String(count));
  endSecond();
  expect(paths.list()).toBeUndefined();
});
