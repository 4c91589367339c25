import { afterEach, beforeEach, expect, test } from "bun:test";
import {
  appendFileSync,
  closeSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LogFile } from "./log_file.ts";
import { logPaths } from "./log_paths.ts";
import { LogTail } from "./log_tail.ts";
import { makeLogFiles } from "./copy_truncate.ts";
import { LOG_BYTES_MAX, WAITING_BYTES_MAX } from "./rotation.ts";
import { SandboxLogWatcher } from "./sandbox_log_watcher.ts";
import { archiveNow } from "./testing/archive_now.ts";
import { LOSS_NOTE } from "./log_line.ts";

const INSTANCE = "hello@1";
const homeBefore = process.env["CELL_HOME"];

beforeEach(() => void (process.env["CELL_HOME"] = mkdtempSync(join(tmpdir(), "cell-test-"))));
afterEach(() => {
  rmSync(process.env["CELL_HOME"]!, { recursive: true });
  if (homeBefore === undefined) delete process.env["CELL_HOME"];
  else process.env["CELL_HOME"] = homeBefore;
});

test("a log that stays in place keeps its files and its bound, and a follower loses no line", async () => {
  const inodes = () => makeLogFiles(INSTANCE).map((path) => statSync(path).ino);
  const before = inodes();
  const log = new LogFile(INSTANCE, { staysInPlace: true });
  using tail = new LogTail(INSTANCE);
  const read: number[] = [];
  const count = 1_200;
  for (let number = 1; number <= count; number++) {
    log.line("stdout", `${number} ${"x".repeat(8_000)}`);
    if (number % 400 !== 0) continue;
    // By now the file may be longer than it was when the follower left it.
    for (let lines; (lines = tail.read()).length > 0;) read.push(...lines.map(({ text }) => parseInt(text)));
    await archiveNow();
  }
  log.close();
  expect(read).toEqual(Array.from({ length: count }, (_, index) => index + 1));
  expect(inodes()).toEqual(before);
  for (const path of makeLogFiles(INSTANCE)) expect(statSync(path).size).toBeLessThanOrEqual(LOG_BYTES_MAX);
});

test("the agent rotates a log that is written past its bound", () => {
  const watched = new SandboxLogWatcher(INSTANCE);
  const { current, old } = logPaths(INSTANCE);
  truncateSync(current, 2 * WAITING_BYTES_MAX);
  appendFileSync(current, "last\n");
  watched.look();
  watched.close();
  expect(readFileSync(current, "utf8").slice(24)).toBe(` s ${LOSS_NOTE}\n`);
  expect(statSync(old).size).toBe(2 * LOG_BYTES_MAX);
  expect(readFileSync(old, "latin1").slice(-5)).toBe("last\n");
});

test("the lines of a worker whose log was removed reach a new file", () => {
  const { current } = logPaths(INSTANCE);
  const worker = openSync(current, "a");
  writeSync(worker, "before\n");
  const watched = new SandboxLogWatcher(INSTANCE);
  rmSync(current);
  for (const line of ["one\n", "two\n"]) {
    writeSync(worker, line);
    watched.look();
  }
  watched.close();
  closeSync(worker);
  expect(readFileSync(current, "utf8")).toBe("one\ntwo\n");
});
