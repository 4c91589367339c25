import { Database } from "bun:sqlite";
import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { KIB } from "../../base/mod.ts";
import { differingRanges } from "./page_patches.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";

const PAGE_BYTES = 4 * KIB;
const INSERT = "INSERT INTO rows VALUES (randomblob(100))";

test("the ranges turn the earlier page into the later one, and have less than half of it", () => {
  const edits = fc.array(fc.tuple(fc.nat(PAGE_BYTES - 1), fc.nat(1500)), { maxLength: 4 });
  let reduced = 0;
  fc.assert(
    fc.property(edits, (spans) => {
      const earlier = Buffer.alloc(PAGE_BYTES);
      const later = Buffer.from(earlier);
      for (const [start, length] of spans) later.fill(1, start, Math.min(PAGE_BYTES, start + length));
      const ranges = differingRanges(later, earlier);
      if (ranges === undefined) return;
      reduced++;
      for (const { start, bytes } of ranges) earlier.set(bytes, start);
      expect(earlier.equals(later)).toBe(true);
      expect(Buffer.concat(ranges.map(({ bytes }) => bytes)).length).toBeLessThan(PAGE_BYTES / 2);
    }),
    { seed: 1 },
  );
  expect(reduced).toBeGreaterThan(10);
});

describe.skipIf(process.platform !== "linux")("a database in WAL mode", () => {
  function create(folder: CapturedFolder): Database {
    const database = new Database(folder.at("a.db"));
    database.run("PRAGMA journal_mode = WAL; CREATE TABLE rows (bytes)");
    return database;
  }

  test.each(["log", "main file"])(
    "sends each copy only a commit's bytes, with the earlier page in its %s",
    async (at) => {
      using folder = new CapturedFolder();
      using database = create(folder);
      const copies = [folder.newCopy(), folder.newCopy()];
      for (const copy of copies) await copy.pull();
      if (at === "main file") database.run("PRAGMA wal_checkpoint(TRUNCATE)");
      database.run(INSERT);
      for (const copy of copies) {
        expect(await copy.pull()).toBeWithin(100, 300);
        expect(copy.query("SELECT * FROM rows")).toEqual(database.query("SELECT * FROM rows").values()[0]!);
      }
    },
  );

  test("sends the whole page to a copy that has missed a commit", async () => {
    using folder = new CapturedFolder();
    const database = create(folder);
    const current = folder.newCopy();
    const late = folder.newCopy();
    await late.pull();
    for (let commit = 0; commit < 2; commit++) {
      database.run(INSERT);
      await current.pull();
    }
    expect(await late.pull()).toBe(PAGE_BYTES);
    database.close();
    await folder.expectEqual(current, late);
  });
});
