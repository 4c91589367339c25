import { describe, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { MIB } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { propertySeeds, SOAK_LIMIT_MS, soakSize } from "../../lib/base/testing/soak_test_sizes.ts";
import { CapturedFolder } from "../../lib/data/capture/testing/captured_folder.ts";
import { SqlProcess } from "../../lib/data/capture/testing/sql_process.ts";

const WRITER = require.resolve("../../lib/data/capture/testing/random_writer.ts");
const PYTHON_WRITER = `
import itertools, os, sqlite3, sys
answered, db = os.open("../answered", os.O_WRONLY), None
for count in itertools.count(1):
    db = db or sqlite3.connect("a.db", timeout=0)
    with db:
        db.execute("UPDATE progress SET count = ?", (count,))
        db.execute("UPDATE mirror SET count = ?", (count,))
    os.pwrite(answered, count.to_bytes(4, "little"), 0)
    if sys.argv[1] != "one": db = db.close()
`;

async function copyBeside(command: string[], rows: number): Promise<void> {
  using folder = new CapturedFolder();
  await using setup = new SqlProcess(folder.at("a.db"));
  await setup.run(
    "CREATE TABLE items(id INTEGER PRIMARY KEY, body); CREATE INDEX sizes ON items(length(body))",
    "CREATE TABLE progress AS SELECT 0 count, 0 upload; CREATE TABLE mirror AS SELECT 0 count",
    `WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT ${rows}) INSERT INTO items SELECT i, randomblob(3000) FROM n`,
    "close",
  );
  folder.write("../answered", new Uint8Array(4));
  await using program = Bun.spawn(command, { cwd: folder.path });
  const copies = [folder.newCopy(), folder.newCopy()];
  await Promise.all(copies.map(async (copy) => {
    for (let batches = 0; batches < soakSize(6, 60);) {
      const answered = readFileSync(folder.at("../answered")).readUInt32LE();
      if (await copy.pull() > 0) batches++;
      const [count, upload, mirrored] = copy.query("SELECT * FROM progress, mirror") as number[];
      expect(count).toBeGreaterThanOrEqual(answered);
      expect([mirrored, program.exitCode, folder.capture.unprotected]).toEqual([count, null, []]);
      if (upload !== 0) expect(copy.text(`upload-${upload}`)).toBe(String(upload));
      await new Promise(setImmediate);
    }
  }));
  program.kill("SIGKILL");
  await program.exited;
  await folder.expectEqual(...copies);
}

describe.skipIf(process.platform !== "linux")("beside a program that never pauses", () => {
  describe.each([["one", 1], ["many", 1], ["one", 2000], ["many", 2000]])(
    "%s connections, %d rows",
    (connections, rows) => {
      for (const seed of propertySeeds()) {
        test.each([
          "",
          "PRAGMA synchronous=OFF",
          ...rows > 1 ? [`PRAGMA journal_mode=${connections === "one" ? "TRUNCATE" : "PERSIST"}`] : [],
          "PRAGMA journal_mode=WAL; PRAGMA synchronous=OFF; PRAGMA wal_autocheckpoint=50",
        ])(
          `bun:sqlite gets no error, and each batch has all earlier commits, seed ${seed} %s`,
          (pragmas) => copyBeside([process.execPath, WRITER, connections, `${pragmas}; SELECT 1`, String(seed)], rows),
          SOAK_LIMIT_MS,
        );
      }

      test.skipIf(lacksTools("python3"))(
        "the same with Python",
        () => copyBeside(["python3", "-c", PYTHON_WRITER, connections], rows),
        SOAK_LIMIT_MS,
      );
    },
  );

  test("files that are rewritten, replaced and appended to arrive whole", async () => {
    using folder = new CapturedFolder();
    folder.write("log", randomBytes(8 * MIB));
    for (const path of ["state", "replaced"]) folder.write(path, "[0]");
    const copy = folder.newCopy();
    const script = `for (let count = 1;; count++) {
      const text = JSON.stringify(Array(9000 + count % 7).fill(count));
      fs.writeFileSync("state", text);
      await Bun.write("draft", text);
      fs.appendFileSync("log", "x");
      fs.renameSync("draft", "replaced");
    }`;
    await using program = Bun.spawn([process.execPath, "-e", script], { cwd: folder.path });
    for (let batches = 0; batches < soakSize(10, 100) && program.exitCode === null; await new Promise(setImmediate)) {
      const [answered] = JSON.parse(readFileSync(folder.at("replaced"), "utf8"));
      if (await copy.pull() > 0) batches++;
      for (const path of ["state", "replaced"]) expect(JSON.parse(copy.text(path))[0]).toBeGreaterThanOrEqual(answered);
      expect(Bun.file(`${copy.path}/log`).size).toBeGreaterThanOrEqual(8 * MIB + answered);
    }
    expect(program.exitCode).toBeNull();
  }, SOAK_LIMIT_MS);

  test("a file that stays open is copied, although the capture has not seen its start", async () => {
    using folder = new CapturedFolder();
    using descriptors = new DisposableStack();
    writeSync(descriptors.adopt(openSync(folder.at("heap"), "w"), closeSync), "pages");
    const copy = folder.newCopy();
    await copy.pull();
    expect([copy.text("heap"), folder.capture.unprotected]).toEqual(["pages", []]);
    await folder.expectEqual(copy);
  }, SOAK_LIMIT_MS);
});
