import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { landlockGaps } from "./landlock_confiner.ts";
import { landlockGrants, type PathRule } from "./landlock_grants.ts";

const root = realpathSync(mkdtempSync(join(tmpdir(), "cell-test-")));
afterAll(() => rmSync(root, { recursive: true }));
for (const folder of ["srv/photos", "me/notes", "me/.cell/keys", "me/.cell/data/a", "me/.cell/data/b"]) {
  mkdirSync(join(root, folder), { recursive: true });
}
symlinkSync(join(root, "me/.cell"), join(root, "me/shortcut"));

function grantsOf(...rules: PathRule[]): { [path: string]: string } {
  const grants = landlockGrants(rules.map(([path, access]) => [join(root, path), access]));
  return Object.fromEntries(grants.map(({ path, access }) => [relative(root, path) || ".", access]));
}

test("paths without a closed one below them are granted as they are", () => {
  expect(grantsOf(["srv", "read"], ["srv/photos", "write"], ["me/.cell", "none"], ["me/.cell/data/a", "write"]))
    .toEqual({ "srv": "read", "srv/photos": "write", "me/.cell/data/a": "write" });
});

test("the folders above a closed one are split, and a link to it gets no grant", () => {
  expect(grantsOf([".", "write"], ["me/.cell", "none"], ["me/.cell/data/a", "write"]))
    .toEqual({ ".": "list", "srv": "write", "me/notes": "write", "me/.cell/data/a": "write" });
});

test("a folder that is closed by the name of a link is closed itself", () => {
  expect(grantsOf(["me", "read"], ["me/shortcut", "none"])).toEqual({ "me": "list", "me/notes": "read" });
});

test("a closed folder that does not exist yet is not covered by its parent", () => {
  expect(grantsOf(["srv", "write"], ["srv/later/home", "none"])).toEqual({ "srv": "list", "srv/photos": "write" });
});

test("a read-only path keeps its parent readable", () => {
  expect(grantsOf(["me", "write"], ["me/notes", "read"])).toEqual({ "me": "read", "me/.cell": "write" });
});

test("each version of Landlock names the kernels that close its gaps", () => {
  expect(landlockGaps(2)).toHaveLength(2);
  expect(landlockGaps(3)).toEqual(["signals and abstract sockets (Linux 6.12)"]);
  expect(landlockGaps(6)).toEqual([]);
});
