import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { localPathProblem } from "./allowed_path_checks.ts";

const folder = mkdtempSync(join(tmpdir(), "cell-paths-"));
const at = (path: string): string => join(folder, path);
afterAll(() => rmSync(folder, { recursive: true }));

for (const path of ["up/pub", "private"]) mkdirSync(at(path), { recursive: true });
const LINKS = {
  alias: "up",
  "up/swapped": "../private",
  chain: at("up/swapped"),
  beside: "up/../private",
  loop: "loop",
};
for (const [link, target] of Object.entries(LINKS)) symlinkSync(target, at(link));

const problemOf = (write: string, read: string) => localPathProblem({ write: [at(write)], read: [at(read)] })?.message;

test.each([
  ["alias", "up/pub"],
  ["up", "alias/pub"],
  ["alias", "up/swapped"],
  ["up", "chain"],
])("a service that writes %s could redirect %s, so that is refused", (write, read) => {
  expect(problemOf(write, read)).toContain(`leads through ${at(write)}`);
});

test("a link that the service cannot change is accepted, and a loop is missing", () => {
  expect([problemOf("alias", "up"), problemOf("up", "beside")]).toEqual([undefined, undefined]);
  expect(problemOf("up", "loop")).toContain("does not exist");
});

test("a path that is missing is not answered with an example of another one", () => {
  expect(problemOf("up", "absent")).toEndWith("does not exist on this machine. Create it, or leave it out");
});
