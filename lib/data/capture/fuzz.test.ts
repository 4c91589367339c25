import { Database } from "bun:sqlite";
import { expect, test as anyTest } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder, forEachFixedSeed, mutateBytes, seedCount, SOAK_LIMIT_MS } from "../../base/testing/mod.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";
import { databaseWithWal, withOddField } from "./testing/mutated_wal.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const SEEDS = seedCount(2, 20, 1000);
const COUNT = "SELECT count(*) FROM t";

let sample: ReturnType<typeof databaseWithWal>;
eachInFolder((folder) => sample = databaseWithWal(join(folder, "sample.db")));

test("a copy has the commits that SQLite itself recovers from a damaged log", async () => {
  await forEachFixedSeed(SEEDS, async (random) => {
    using folder = new CapturedFolder();
    const wal = mutateBytes(sample.wal, random);
    const referencePath = join(folder.top, "reference.db");
    for (const path of [folder.at("a.db"), referencePath]) {
      writeFileSync(path, sample.database);
      writeFileSync(`${path}-wal`, wal);
    }
    const copy = folder.newCopy();
    await copy.pull();
    using reference = new Database(referencePath);
    reference.run("PRAGMA synchronous=OFF");
    expect(copy.query(COUNT)).toEqual(reference.query(COUNT).values()[0]!);
  });
}, SOAK_LIMIT_MS);

test("a log with odd numbers and correct checksums keeps no other file from being copied", async () => {
  await forEachFixedSeed(SEEDS, async (random) => {
    using folder = new CapturedFolder();
    folder.write("a.db", sample.database);
    folder.write("a.db-wal", withOddField(sample.wal, random));
    folder.write("notes", "good");
    const copy = folder.newCopy();
    await copy.pull();
    expect(copy.text("notes")).toBe("good");
  });
}, SOAK_LIMIT_MS);
