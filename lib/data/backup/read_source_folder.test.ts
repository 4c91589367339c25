import { Database } from "bun:sqlite";
import { expect, test } from "bun:test";
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { changeAfterEachRead } from "../capture/testing/busy_mapping.ts";
import { SqlProcess } from "../capture/testing/sql_process.ts";
import { PLAIN_BLOCK_BYTES } from "../changes/mod.ts";
import { readSourceFolder, replayFrames } from "./mod.ts";

let root: string;
eachInFolder((folder) => root = folder);

for (const mode of ["wal", "delete"]) {
  test.skipIf(process.platform !== "linux")(
    `a source in a transaction gives its commits, and stays as it is (${mode})`,
    async () => {
      const source = mkdtempSync(join(root, "a"));
      const target = mkdtempSync(join(root, "b"));
      await using program = new SqlProcess(join(source, "a.db"));
      await program.run(
        `PRAGMA journal_mode=${mode}`,
        "CREATE TABLE t AS SELECT 1 AS n",
        "BEGIN",
        "INSERT INTO t VALUES (2)",
      );
      const contents = () => readdirSync(source).map((name) => [name, readFileSync(join(source, name))]);
      const before = contents();
      await replayFrames(readSourceFolder(source), target);
      expect(contents()).toEqual(before);
      expect(readdirSync(target)).toEqual(["a.db"]);
      using copy = new Database(join(target, "a.db"));
      expect(copy.query("SELECT n FROM t").values()).toEqual([[1]]);
      await program.run("COMMIT");
    },
  );
}

test.skipIf(process.platform !== "linux")("a push refuses a mapped file that changes after each read", async () => {
  const source = mkdtempSync(join(root, "a"));
  writeFileSync(join(source, "table"), new Uint8Array(4 * PLAIN_BLOCK_BYTES));
  using _writer = changeAfterEachRead(Bun.mmap(join(source, "table")));
  await expect(replayFrames(readSourceFolder(source))).rejects.toThrow("changes it faster than it can be read");
});
