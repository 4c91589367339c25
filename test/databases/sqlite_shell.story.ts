/** `cell db shell` for a service with a SQLite file. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";

const NOTES = `import { Database } from "bun:sqlite";
const db = new Database("my notes.db");
db.run("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS notes (text)");
export function count(): number {
  return db.query("SELECT * FROM notes").all().length;
}`;

test.skipIf(lacksTools("sqlite3"))("it opens the application's only file, and names several", async () => {
  await using machine = await NodeMachine.up();
  machine.write("diary/cell.toml", '[app]\nname = "diary"\n');
  machine.write("diary/notes/cell.toml", "[cell.data]\n");
  machine.write("diary/notes/notes.ts", NOTES);
  machine.write("diary/web/cell.toml", "[cell]\n");
  machine.write("diary/web/web.ts", "export const ping = (): number => 1;");
  const cwd = join(machine.folder, "diary");
  const shell = (stdin: string, ...args: string[]) => machine.cell(["db", "shell", ...args], { cwd, stdin });
  await machine.ok(["deploy", "."], { cwd });

  expect(await shell("INSERT INTO notes VALUES ('one'); SELECT * FROM notes;")).toMatchObject({
    exit: 0,
    stdout: "one\n",
  });
  expect((await shell("SELECT * FROM nothing_here;\nINSERT INTO notes VALUES ('two');")).exit).toBe(1);
  expect(await machine.call<number>("notes", "count")).toBe(1);
  expect(await shell("", "web")).toMatchObject({ exit: 1, stderr: expect.stringContaining("has no file") });
  expect((await machine.cell(["db", "rotate-password", "notes"])).stderr).toContain("it is not PostgreSQL");
  await machine.ok(["exec", "notes", "--", "touch", "other.sqlite"]);
  expect(await shell("")).toMatchObject({ exit: 1, stderr: expect.stringContaining("./my notes.db\n./other.sqlite") });
}, 4 * MINUTE);
