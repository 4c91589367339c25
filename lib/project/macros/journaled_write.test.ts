import { expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeTogether } from "./journaled_write.ts";

test("a write that fails undoes those before it, byte for byte", () => {
  const project = mkdtempSync(join(tmpdir(), "cell-test-"));
  const home = mkdtempSync(join(tmpdir(), "cell-test-"));
  const formerHome = process.env["CELL_HOME"];
  process.env["CELL_HOME"] = home;
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => {
    if (formerHome === undefined) delete process.env["CELL_HOME"];
    else process.env["CELL_HOME"] = formerHome;
    for (const folder of [project, home]) rmSync(folder, { recursive: true });
  });
  for (const name of ["changed", "removed"]) writeFileSync(join(project, name), "old\r\n");
  const changes = [
    { path: "removed", before: "old\n", text: undefined },
    { path: "changed", before: "old\n", text: "new" },
    { path: "new/file", before: undefined, text: "new" },
    { path: "changed/below", before: undefined, text: "new" },
  ];
  expect(() => writeTogether([{ project, changes }])).toThrow();
  expect(readdirSync(project).sort()).toEqual(["changed", "removed"]);
  expect(readFileSync(join(project, "changed"), "utf8")).toBe("old\r\n");
});
