import { describe, expect, test } from "bun:test";
import * as fs from "node:fs";
import { holdsWithin, MIB } from "../../base/mod.ts";
import { lockOn } from "../../host/sys/file_events/mod.ts";
import { FileTable, scanFolder } from "../changes/mod.ts";
import { RESERVED_LOCK } from "./database_file.ts";
import { syncWithin } from "./disk_sync.ts";
import { FolderReader } from "./folder_reader.ts";
import { foldLogs } from "./mod.ts";
import { trackFolder } from "./open_capture.ts";
import { runSteps } from "./steps.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";
import { SqlProcess } from "./testing/sql_process.ts";

const CREATE = "CREATE TABLE t(a)";
const ROW = "INSERT INTO t(a) VALUES (1)";
const COUNT = "SELECT count(*) FROM t";
const WAL = "PRAGMA synchronous=OFF; PRAGMA journal_mode=WAL";
const rows = (count: number): string =>
  `WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT ${count}) INSERT INTO t(a) SELECT randomblob(3000) FROM n`;
const bytesRead = (): number => Number(/rchar: (\d+)/.exec(fs.readFileSync("/proc/thread-self/io", "utf8"))![1]);

describe.skipIf(process.platform !== "linux")("capturing databases", () => {
  test.each([
    "journal_mode=DELETE",
    "journal_mode=PERSIST; PRAGMA synchronous=OFF",
    "journal_mode=TRUNCATE; PRAGMA synchronous=OFF",
    "locking_mode=EXCLUSIVE; PRAGMA synchronous=OFF",
    "journal_mode=WAL; PRAGMA journal_size_limit=8272; PRAGMA wal_autocheckpoint=5",
    `locking_mode=EXCLUSIVE; ${WAL}`,
  ])("a copy has exactly the commits, also after a crash, with %s", async (pragma) => {
    using folder = new CapturedFolder();
    const copy = folder.newCopy();
    {
      await using program = new SqlProcess(folder.at("a.db"));
      for (
        const [sql, count] of [
          [`PRAGMA ${pragma}; PRAGMA cache_size=5; ${CREATE}`, 0],
          [rows(40), 40],
          [`BEGIN; UPDATE t SET a = randomblob(3000); ${rows(300)}`, 40],
          [`ROLLBACK; ${ROW}`, 41],
          [`${ROW}; PRAGMA wal_checkpoint(TRUNCATE); ${rows(1)}`, 43],
          ["DELETE FROM t WHERE rowid > 30; PRAGMA page_size=1024; VACUUM", 30],
          [`ALTER TABLE t ADD b; CREATE INDEX i ON t(b); VACUUM INTO '${folder.at("b.db")}'`, 30],
          [`BEGIN; UPDATE t SET a = randomblob(3000); ${rows(20)}`, 30],
        ] as const
      ) {
        await program.run(sql);
        await copy.pull();
        expect([sql, copy.query(COUNT)]).toEqual([sql, [count]]);
      }
    }
    expect([copy.paths, folder.capture.unprotected]).toEqual([["a.db", "b.db"], []]);
    using crashed = new CapturedFolder();
    fs.cpSync(folder.path, crashed.path, { recursive: true });
    const late = crashed.newCopy();
    await crashed.expectEqual(late);
    await folder.expectEqual(copy);
    expect(late.reader.table.checksum).toBe(copy.reader.table.checksum);
  });

  test("a known database is not read: not at commits, restarts of the log, its close, or for a new reader", async () => {
    using folder = new CapturedFolder();
    await using program = new SqlProcess(folder.at("a.db"));
    await program.run(WAL, CREATE, rows(1000), "close");
    const known = await folder.takeOver();
    const copy = folder.newCopy(known);
    const before = bytesRead();
    for (const texts of [[ROW], ["PRAGMA wal_checkpoint"], [ROW], [ROW, "close"]]) {
      await program.run(...texts);
      const sentBytes = await copy.pull();
      expect(sentBytes > 0).toBe(texts[0] === ROW);
      expect(sentBytes).toBeLessThanOrEqual(4096);
    }
    expect(await folder.newCopy(copy.reader.table.clone()).pull()).toBe(0);
    expect(bytesRead() - before).toBeLessThan(MIB);
    expect(copy.reader.table.checksum).toBe((await scanFolder(folder.path)).checksum);
  });

  test.each([-1, 32 + 2 * 4120])(
    "commits just before a restart of the log are found, with a size limit of %d",
    async (limit) => {
      using folder = new CapturedFolder();
      await using program = new SqlProcess(folder.at("a.db"));
      const copy = folder.newCopy();
      await program.run(
        WAL,
        `PRAGMA journal_size_limit=${limit}`,
        CREATE,
        "CREATE TABLE u(a)",
        rows(20),
        "PRAGMA wal_checkpoint",
        ROW,
        ROW,
      );
      await copy.pull();
      await program.run("INSERT INTO u VALUES (1)", "PRAGMA wal_checkpoint", ROW);
      await copy.pull();
      expect(copy.query(`SELECT count(*), (${COUNT}) FROM u`)).toEqual([1, 23]);
      await expect(foldLogs(folder.path)).rejects.toThrow("still uses");
    },
  );

  test.each(["DELETE", "TRUNCATE", "PERSIST", "DELETE; PRAGMA locking_mode=EXCLUSIVE"])(
    "a large database keeps its mode, and only the pages of its commits are read, with journal_mode=%s",
    async (mode) => {
      using folder = new CapturedFolder();
      await using program = new SqlProcess(folder.at("a.db"));
      const copy = folder.newCopy();
      await program.run(`PRAGMA journal_mode=${mode}`, CREATE, rows(1100));
      const changes = ["DELETE FROM t WHERE rowid IN (SELECT rowid FROM t LIMIT 5)", rows(3), rows(3), ROW];
      // On a busy machine the thread misses some journals.
      for (let count = 0, followed = 0; followed < 2 * changes.length; count++) {
        const before = bytesRead();
        await program.run(changes[count % changes.length]!);
        await copy.pull();
        if (bytesRead() - before < MIB) followed++;
        expect(fs.readFileSync(`${copy.path}/a.db`).equals(fs.readFileSync(folder.at("a.db")))).toBe(true);
        expect(count).toBeLessThan(1000);
      }
      expect([fs.readFileSync(folder.at("a.db"))[18], folder.capture.slowDatabases]).toEqual([1, []]);
      await program.run("PRAGMA journal_mode=OFF; UPDATE t SET a = 0 WHERE rowid = (SELECT min(rowid) + 500 FROM t)");
      await program.run("close", ROW, "close");
      await folder.expectEqual(copy);
    },
  );

  test.each(["DELETE", "TRUNCATE", "PERSIST"])(
    "delayed writers hold no write lock, with journal_mode=%s",
    async (mode) => {
      using folder = new CapturedFolder();
      using tracked = trackFolder(folder.path, { exclude: () => [], maySwitchToWal: () => false, pids: () => [] });
      using reader = new FolderReader(tracked, new FileTable());
      await using first = new SqlProcess(folder.at("a.db"));
      await using second = new SqlProcess(folder.at("a.db"));
      for (const program of [first, second]) {
        await program.run(`PRAGMA journal_mode=${mode}; PRAGMA busy_timeout=60000`);
      }
      for (const sql of [CREATE, rows(1100), ...Array<string>(20).fill(ROW)]) {
        await first.run(sql);
        await Array.fromAsync(reader.read());
      }
      const file = tracked.files.get("a.db")!;
      const control = file.gapControl!;
      const delay = async (): Promise<void> => {
        while (!control.isDelayingProgram) {
          file.journalWrittenAtMs = Infinity;
          await runSteps(control.onInterrupted(Infinity));
        }
      };
      const isLocked = (): boolean => lockOn(file.fd(), RESERVED_LOCK) !== undefined;
      await delay();
      const waiting = [first.run(ROW), second.run(ROW), syncWithin(tracked.folder, "a.db-journal")];
      await holdsWithin(Infinity, () => isLocked() || (first.waitsForLease && second.waitsForLease));
      expect(isLocked()).toBe(false);
      await Promise.all([Array.fromAsync(reader.read()), ...waiting]);

      // A transaction that has begun before the delay ends it.
      await first.run(`BEGIN; ${COUNT}`);
      await delay();
      const begun = first.run(`${ROW}; COMMIT`);
      await holdsWithin(Infinity, isLocked);
      control.tick();
      expect(control.isDelayingProgram).toBe(false);
      await begun;
    },
  );

  test.each(["the program", "Cell"])(
    "a large database without a journal is slow until %s turns WAL on",
    async (actor) => {
      using folder = new CapturedFolder();
      await using program = new SqlProcess(folder.at("a.db"));
      const copy = folder.newCopy();
      await program.run("PRAGMA synchronous=OFF; PRAGMA journal_mode=MEMORY", CREATE, rows(8300));
      await copy.pull();
      for (let count = 0; count < 8; count++) {
        await program.run(ROW);
        expect(await copy.pull()).toBe(2 * 4096);
      }
      expect(folder.capture.slowDatabases).toEqual(["a.db"]);
      folder.maySwitchToWal = actor === "Cell";
      await program.run(actor === "Cell" ? "PRAGMA journal_mode=DELETE" : WAL, ROW);
      await copy.pull();
      expect(folder.capture.slowDatabases).toEqual([]);
    },
  );

  test("if asked, a large database is switched to WAL, and after a close it can be renamed, replaced and deleted", async () => {
    using folder = new CapturedFolder();
    folder.maySwitchToWal = true;
    await using program = new SqlProcess(folder.at("a.db"));
    await using idle = new SqlProcess(folder.at("a.db"));
    const copy = folder.newCopy();
    await program.run("PRAGMA synchronous=OFF", CREATE, rows(1100));
    for (let count = 0; count < 8; count++) {
      if (fs.readFileSync(folder.at("a.db"))[18] === 1) await idle.run(COUNT);
      await program.run(ROW);
      await copy.pull();
    }
    expect(fs.existsSync(folder.at("a.db-wal"))).toBe(true);
    await program.run("close");
    await idle.run(ROW, "close");
    expect(fs.readdirSync(folder.path)).toEqual(["a.db"]);
    fs.renameSync(folder.at("a.db"), folder.at("b.db"));
    await program.run(WAL, CREATE, ROW, "close");
    await copy.pull();
    expect([copy.query(COUNT), copy.query(COUNT, "b.db")]).toEqual([[1], [1109]]);
    fs.copyFileSync(folder.at("b.db"), folder.at("a.db"));
    fs.rmSync(folder.at("b.db"));
    await folder.expectEqual(copy);
  });

  test("with a connection for each request only the logs are read, and a checkpoint within one is noticed", async () => {
    using folder = new CapturedFolder();
    await using program = new SqlProcess(folder.at("a.db"));
    await program.run(WAL, CREATE, "CREATE TABLE u(a)", rows(1100), "close");
    const copy = folder.newCopy();
    // Blocking keeps the capture from polling during the connection.
    const request = async (sql: string): Promise<void> => {
      const script = `const db = new (require("bun:sqlite").Database)("a.db"); db.run("${WAL}; ${sql}"); db.close()`;
      expect(Bun.spawnSync([process.execPath, "-e", script], { cwd: folder.path }).success).toBe(true);
      await copy.pull();
    };
    for (let count = 0; count < 7; count++) await request(ROW);
    const before = bytesRead();
    for (const sql of [ROW, COUNT, ROW]) await request(sql);
    expect(bytesRead() - before).toBeLessThan(MIB);
    for (const mode of ["PASSIVE", "TRUNCATE"]) {
      await request(`INSERT INTO u VALUES (1); PRAGMA wal_checkpoint(${mode}); ${ROW}`);
    }
    expect(copy.query(`SELECT count(*), (${COUNT}) FROM u`)).toEqual([2, 1111]);
    fs.renameSync(folder.at("a.db"), folder.at("b.db"));
    await folder.expectEqual(copy);
    expect(copy.paths).toEqual(["b.db"]);
  });

  test("a reader that is slower than the program ends with a committed state", async () => {
    using folder = new CapturedFolder();
    await using program = new SqlProcess(folder.at("a.db"));
    await program.run(WAL, CREATE, rows(600));
    const copy = folder.newCopy();
    let groups = 0;
    await copy.pull(() => ++groups % 3 === 0 && program.run(`UPDATE t SET a = printf('%3000d', ${groups})`));
    expect(copy.query("SELECT count(DISTINCT a) FROM t")).toEqual([1]);
  });

  test("two databases that never pause are reported", async () => {
    using folder = new CapturedFolder();
    await using a = new SqlProcess(folder.at("a.db"));
    await using b = new SqlProcess(folder.at("b.db"));
    const run = (...sql: string[]): Promise<unknown> => Promise.all([a.run(...sql), b.run(...sql)]);
    await run(WAL, CREATE, rows(70));
    const copy = folder.newCopy();
    await copy.pull();
    expect(folder.capture.skewedDatabases).toEqual([]);
    const rewrite = (): Promise<unknown> => run("UPDATE t SET a = randomblob(3000)");
    await rewrite();
    await copy.pull(rewrite);
    expect(folder.capture.skewedDatabases).toEqual(["a.db", "b.db"]);
  });

  test("a database that is being uploaded is copied as it grows", async () => {
    using folder = new CapturedFolder();
    await using program = new SqlProcess(folder.at("a.db"));
    await program.run(WAL, CREATE, rows(9), "close");
    const copy = folder.newCopy();
    const bytes = fs.readFileSync(folder.at("a.db"));
    const fd = fs.openSync(folder.at("b.db"), "w");
    fs.writeSync(fd, bytes.subarray(0, 8192));
    await copy.pull();
    expect([Bun.file(`${copy.path}/b.db`).size, copy.lacking]).toEqual([8192, []]);
    fs.writeSync(fd, bytes.subarray(8192));
    fs.closeSync(fd);
    await folder.expectEqual(copy);
  });
});
