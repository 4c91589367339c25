import { expect, test } from "bun:test";
import { closeSync, fstatSync, mkdirSync, mkdtempSync, openSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openFolderBeneath } from "./open_beneath.ts";

test.skipIf(process.platform !== "linux")("a folder is opened only by a path without links that stays below", () => {
  using cleanup = new DisposableStack();
  const top = cleanup.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  mkdirSync(join(top, "a/b"), { recursive: true });
  symlinkSync("a", join(top, "link"));
  const root = cleanup.adopt(openSync(top, "r"), closeSync);
  const opened = cleanup.adopt(openFolderBeneath(root, "a/b")!, closeSync);
  expect(fstatSync(opened).ino).toBe(statSync(join(top, "a/b")).ino);
  for (const path of ["link", "link/b", "..", top, "missing"]) expect(openFolderBeneath(root, path)).toBeUndefined();
});
