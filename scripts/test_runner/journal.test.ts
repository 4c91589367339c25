import { expect, test } from "bun:test";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../lib/base/testing/mod.ts";
import { attempt } from "./job_fixture.ts";
import { Journal } from "./journal.ts";

let path: string;
eachInFolder((folder) => path = join(folder, "journal"));

/** A run that starts at the commit `head`, ends one job, and is killed while it records the next. */
function killedRun(head: string, job: string): void {
  using journal = new Journal(path, head, "soak");
  journal.append(attempt(job));
  appendFileSync(path, '{"job":"tor');
}

test("a run that was killed twice keeps its first commit and all finished jobs", () => {
  killedRun("first", "ä");
  killedRun("second", "b");
  using journal = new Journal(path, "third", "soak");
  expect(journal).toMatchObject({ commit: "first", attempts: [attempt("ä"), attempt("b")] });
});

test("after a finished run, the next one starts anew", () => {
  killedRun("first", "a");
  {
    using journal = new Journal(path, "first", "soak");
    journal.finish();
  }
  using journal = new Journal(path, "second", "other tests");
  expect(journal).toMatchObject({ commit: "second", attempts: [] });
});

test("an unfinished journal is refused to other tests, and to a second run at the same time", () => {
  killedRun("first", "a");
  expect(() => new Journal(path, "first", "other tests")).toThrow("has an unfinished run of soak");
  using _running = new Journal(path, "first", "soak");
  expect(() => new Journal(path, "first", "soak")).toThrow("is in use");
});

test("a file that is no journal stays as it is", () => {
  writeFileSync(path, "notes");
  expect(() => new Journal(path, "first", "soak")).toThrow("is not a journal");
  expect(readFileSync(path, "utf8")).toBe("notes");
});
