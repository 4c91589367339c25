import { expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { removePidFiles } from "./pid_files.ts";

test("only a file that has both the name and the contents of a pid file is removed", () => {
  using stack = new DisposableStack();
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), "cell-test-")), (path) => rmSync(path, { recursive: true }));
  mkdirSync(join(folder, "db"));
  const files = { "server.pid": "12\n/data\n", "new.pid": "", "plant.pid": "12 valves", "count": "12\n" };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, "db", name), text);
  expect(removePidFiles(folder).sort()).toEqual(["db/new.pid", "db/server.pid"]);
  expect(readdirSync(join(folder, "db")).sort()).toEqual(["count", "plant.pid"]);
});
