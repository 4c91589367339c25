import { Database } from "bun:sqlite";
import { describe, expect, test } from "bun:test";
import * as fs from "node:fs";
import { GIB, SECOND } from "../../base/mod.ts";
import { PathFilter } from "../watch/mod.ts";
import { ConfinedFolder } from "./confined_folder.ts";
import { HEADER, WAL_VERSION } from "./database_file.ts";
import { FileImage, FileTooLarge } from "./file_image.ts";
import { GapControl } from "./gap_control.ts";
import { runSteps } from "./steps.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";
import { SqlProcess } from "./testing/sql_process.ts";
import { TrackedFolder } from "./tracked_folder.ts";

const track = ({ path }: CapturedFolder): TrackedFolder =>
  new TrackedFolder(new ConfinedFolder(path), { exclude: () => [], maySwitchToWal: () => true }, undefined);

function serialized(): Buffer {
  using database = new Database(":memory:");
  database.run("CREATE TABLE fresh(a)");
  return database.serialize();
}

async function costlyGaps(control: GapControl): Promise<void> {
  for (let count = 0; count < 4; count++) await runSteps(control.onGap(GIB, 0));
}

describe.skipIf(process.platform !== "linux")("the capture's safeguards", () => {
  test("a file that SQLite never had open is not switched to WAL", async () => {
    using folder = new CapturedFolder();
    folder.write("a.db", serialized());
    using tracked = track(folder);
    await costlyGaps(new GapControl(tracked.track("a.db")));
    expect(fs.readFileSync(folder.at("a.db")).equals(serialized())).toBe(true);
  });

  test("after each close the main file has all commits, however costly the gaps are", async () => {
    using folder = new CapturedFolder();
    await using program = new SqlProcess(folder.at("a.db"));
    await program.run("PRAGMA synchronous=OFF; PRAGMA journal_mode=WAL; CREATE TABLE t(a)");
    using tracked = track(folder);
    const file = tracked.track("a.db");
    const control = file.gapControl = new GapControl(file);
    await costlyGaps(control);
    file.walRemovals += 4;
    await runSteps(control.onGap(GIB, 100));
    await program.run("close");
    fs.renameSync(folder.at("a.db"), folder.at("b.db"));
    await using reader = new SqlProcess(folder.at("b.db"));
    await reader.run("SELECT * FROM t");
  });

  test("the delay of new connections ends while the agent is frozen", async () => {
    using folder = new CapturedFolder();
    folder.write("a.db", serialized().fill(WAL_VERSION, HEADER.versions, HEADER.versions + 2));
    using tracked = track(folder);
    const file = tracked.track("a.db");
    const control = file.gapControl = new GapControl(file);
    await costlyGaps(control);
    file.walRemovals += 4;
    await runSteps(control.onGap(GIB, 100));
    expect(() => fs.openSync(folder.at("a.db"), fs.constants.O_RDWR | fs.constants.O_NONBLOCK)).toThrow("EAGAIN");
    // This process runs no timer meanwhile, and Linux itself breaks the lease only after 45 s.
    expect(Bun.spawnSync(["sh", "-c", ": >>a.db"], { cwd: folder.path, timeout: 20 * SECOND }).success).toBe(true);
  }, 30 * SECOND);

  test.each(["replaced", "deleted", "renamed", "swapped"])(
    "the log of a switched database that was never closed is %s with it",
    async (how) => {
      using folder = new CapturedFolder();
      folder.write("a.db", serialized());
      using tracked = track(folder);
      const file = Object.assign(tracked.track("a.db"), { isUsedBySqlite: true });
      const control = file.gapControl = new GapControl(file);
      await costlyGaps(control);
      {
        await using program = new SqlProcess(folder.at("a.db"));
        await program.run("PRAGMA synchronous=OFF; ALTER TABLE fresh RENAME TO t");
      }
      control.tick();
      expect(fs.existsSync(folder.at("a.db-wal"))).toBe(true);
      folder.write("b.db", serialized());
      if (how === "swapped") fs.renameSync(folder.at("a.db"), folder.at("old.db"));
      if (how === "replaced" || how === "swapped") fs.renameSync(folder.at("b.db"), folder.at("a.db"));
      else if (how === "renamed") fs.renameSync(folder.at("a.db"), folder.at("b.db"));
      else fs.rmSync(folder.at("a.db"));
      tracked.drain();
      expect(fs.existsSync(folder.at("a.db-wal"))).toBe(false);
      await using next = new SqlProcess(folder.at(how === "replaced" ? "a.db" : how === "swapped" ? "old.db" : "b.db"));
      await next.run(`SELECT * FROM ${how === "renamed" || how === "swapped" ? "t" : "fresh"}`);
    },
  );

  test("a database that has left WAL is not switched again for its cost", async () => {
    using folder = new CapturedFolder();
    await using program = new SqlProcess(folder.at("a.db"));
    using tracked = track(folder);
    await program.run("PRAGMA synchronous=OFF; PRAGMA journal_mode=WAL; CREATE TABLE t(a)");
    tracked.drain();
    const control = new GapControl(tracked.track("a.db"));
    await costlyGaps(control);
    await program.run("PRAGMA journal_mode=DELETE");
    tracked.drain();
    await costlyGaps(control);
    expect(fs.readFileSync(folder.at("a.db"))[18]).toBe(1);
  });

  test("a deletion late in a batch waits for the next one", async () => {
    using folder = new CapturedFolder();
    folder.write("old");
    const copy = folder.newCopy();
    await copy.pull();
    let round = 0;
    const writeNext = (): void => folder.write(`new-${round}`, Buffer.alloc(240_000, 1));
    writeNext();
    await copy.pull(() => {
      if (++round < 3) writeNext();
      if (round === 3) fs.rmSync(folder.at("old"));
    });
    expect(copy.paths).toContain("old");
    await copy.pull();
    expect(copy.paths).not.toContain("old");
  });

  test("all files share one budget of blocks", () => {
    using folder = new CapturedFolder();
    using tracked = track(folder);
    tracked.track("a").charge(2 ** 25 - 1);
    new FileImage(tracked.track("b"), 512).resize(512);
    const image = new FileImage(tracked.track("c"), 512);
    expect(() => image.resize(512)).toThrow(FileTooLarge);
    tracked.forget(tracked.track("a"));
    image.resize(512);
    expect(tracked.blocks).toBe(2);
  });

  test("no pattern excludes the journals of events and runs", () => {
    const filter = new PathFilter(["*"]);
    expect(
      [".cell-events", ".cell-events-wal", ".cell-runs", ".cell-runs-wal", "a"].filter((path) =>
        filter.ignores(path, false)
      ),
    ).toEqual(["a"]);
  });
});
