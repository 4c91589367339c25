import { afterAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { renewCopy, replacedFiles } from "./dns_resolver_files.ts";

const folder = mkdtempSync(join(tmpdir(), "cell-resolver-"));
const at = (name: string): string => join(folder, name);
afterAll(() => rmSync(folder, { recursive: true }));

function replace(name: string, text: string): void {
  writeFileSync(at("draft"), text);
  renameSync(at("draft"), at(name));
}

test("a copy keeps its inode while the original appears and is replaced", () => {
  const { ino } = statSync(renewCopy(at("hosts"), at("copy")));
  for (const text of ["a long line\n", "short\n"]) {
    replace("hosts", text);
    expect(readFileSync(renewCopy(at("hosts"), at("copy")), "utf8")).toBe(text);
  }
  expect(statSync(at("copy")).ino).toBe(ino);
});

test("a file counts as replaced after a rename, not after a write", () => {
  replace("conf", "one");
  const inodes = { [at("conf")]: statSync(at("conf")).ino };
  writeFileSync(at("conf"), "two");
  expect(replacedFiles(inodes)).toEqual([]);
  replace("conf", "three");
  expect(replacedFiles(inodes)).toEqual([at("conf")]);
});
