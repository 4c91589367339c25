import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isRecovering, removePidFiles } from "./pid_files.ts";
import { WriteLogWriter } from "./write_log.ts";

test("only a file that has both the name and the contents of a pid file is removed", () => {
  using stack = new DisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  mkdirSync(join(folder, "db"));
  const files = { "server.pid": "12\n/data\n", "new.pid": "", "plant.pid": "12 valves", "count": "12\n" };
  const locks = { ".s.PGSQL.5432.lock": "", "mongod.lock": "12\n" };
  for (const [name, text] of Object.entries({ ...files, ...locks })) writeFileSync(join(folder, "db", name), text);
  expect(removePidFiles(folder).sort()).toEqual(["db/.s.PGSQL.5432.lock", "db/new.pid", "db/server.pid"]);
  expect(readdirSync(join(folder, "db")).sort()).toEqual(["count", "mongod.lock", "plant.pid"]);
});

test.skipIf(process.platform !== "linux")("a pid file stays while a task runs that may have written it", () => {
  using stack = new DisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  {
    using _task = new WriteLogWriter(folder);
    for (const name of ["earlier.pid", "task.pid"]) writeFileSync(join(folder, name), "12\n");
    utimesSync(join(folder, "earlier.pid"), 1, 1);
    expect(removePidFiles(folder)).toEqual(["earlier.pid"]);
  }
  expect(removePidFiles(folder)).toEqual(["task.pid"]);
});

test("PostgreSQL is recovering until its pid file has another status", () => {
  using stack = new DisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  mkdirSync(join(folder, "db"));
  writeFileSync(join(folder, "redis.pid"), "12\n");
  expect(isRecovering(folder)).toBe(false);
  const answers = ["", "5 6\nstarting\n", "5 6\nready   \n", "5 6\nstandby \n", "5 6\n"].map((end) => {
    writeFileSync(join(folder, "db/postmaster.pid"), `12\n/db\n1700000000\n5432\n\n127.0.0.1\n${end}`);
    return isRecovering(folder);
  });
  expect(answers).toEqual([true, true, false, false, true]);
  writeFileSync(join(folder, "db/PG_VERSION"), "9.6\n");
  expect(isRecovering(folder)).toBe(false);
});

test("a pipe in the place of PostgreSQL's version is not waited for", () => {
  using stack = new DisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  writeFileSync(join(folder, "postmaster.pid"), "12\n");
  expect(Bun.spawnSync(["mkfifo", join(folder, "PG_VERSION")]).success).toBe(true);
  expect(isRecovering(folder)).toBe(true);
});
