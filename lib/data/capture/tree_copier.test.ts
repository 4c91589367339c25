import { Database } from "bun:sqlite";
import { describe, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { MIB } from "../../base/mod.ts";
import { FullDisk } from "../../package/testing/full_disk.ts";
import { hasUtf8Names } from "../changes/change.ts";
import { decodeTable, encodeTable, FileTable, scanFolder } from "../changes/mod.ts";
import { describeTree, writeSampleTree } from "../changes/testing/mod.ts";
import { ConfinedFolder } from "./confined_folder.ts";
import { CapturedFolder, TestCopy } from "./testing/captured_folder.ts";

/** Pulls a batch, and expects that it has so many bytes of contents and makes the copy equal. */
async function expectBatch(folder: CapturedFolder, copy: TestCopy, bytes: number): Promise<void> {
  expect([await copy.pull(), describeTree(copy.path)]).toEqual([bytes, describeTree(folder.path)]);
}

describe.skipIf(process.platform !== "linux")("copying a tree", () => {
  test("times, modes, hard links and names arrive, and a new session sends nothing", async () => {
    using folder = new CapturedFolder();
    const copy = folder.newCopy();
    writeSampleTree(folder.at("tree"));
    await expectBatch(folder, copy, 35);
    fs.utimesSync(folder.at("tree/invoice"), 5, 5);
    fs.chmodSync(folder.at("tree/public"), 0o500);
    folder.write("tree/shared/brief");
    fs.rmSync(folder.at("tree/shared/brief"));
    await expectBatch(folder, copy, 0);
    using reader = folder.capture.reader(await decodeTable(encodeTable(await scanFolder(copy.path))));
    expect(await Array.fromAsync(reader.read())).toEqual([]);
  });

  test("a reader skips the links into the package that another reader has examined meanwhile", async () => {
    using folder = new CapturedFolder();
    using slow = folder.capture.reader(new FileTable());
    await Array.fromAsync(slow.read());
    fs.writeFileSync(folder.at("large"), Buffer.alloc(MIB, 1));
    fs.symlinkSync("../../packages/.shown/web/files/index.php", folder.at("index.php"));
    const groups = slow.read()[Symbol.asyncIterator]();
    await groups.next();
    await folder.newCopy().pull();
    using lookups = spyOn(ConfinedFolder.prototype, "at");
    while (!(await groups.next()).done);
    expect(lookups.mock.calls.map(([path]) => path)).not.toContain("index.php");
    expect([...slow.table.entries.keys()]).toEqual(["large"]);
  });

  test.each(["written", "renamed"])(
    "a file that is %s in place of a skipped link is in the same batch",
    async (how) => {
      using folder = new CapturedFolder();
      const slow = folder.newCopy();
      await slow.pull();
      folder.write("large", Buffer.alloc(MIB, 1));
      fs.symlinkSync("../../packages/.shown/web/files/page", folder.at("page"));
      let groups = 0;
      await slow.pull(async () => {
        if (groups++ > 0) return;
        await folder.newCopy().pull();
        if (how === "written") fs.rmSync(folder.at("page"));
        folder.write(how === "written" ? "page" : "draft", "edited");
        if (how === "renamed") fs.renameSync(folder.at("draft"), folder.at("page"));
      });
      expect(slow.text("page")).toBe("edited");
    },
  );

  test("no copy runs as the user who has written it", async () => {
    using folder = new CapturedFolder();
    folder.write("tool");
    fs.chmodSync(folder.at("tool"), 0o6755);
    const copy = folder.newCopy();
    await copy.pull();
    expect(fs.statSync(`${copy.path}/tool`).mode & 0o7777).toBe(0o755);
  });

  test.each(["in one session", "between sessions"])("renames %s send no contents", async (when) => {
    using folder = new CapturedFolder();
    for (const path of ["a", "bb", "in/c", "in/deep/d"]) folder.write(path);
    let copy = folder.newCopy();
    await copy.pull();
    for (
      const renames of ["in>out", "a>t bb>a t>bb", "bb>cc a>bb", "out>new/out", "bb>t new>bb t>new", "cc>t t>cc/x"]
    ) {
      for (const [from, to] of renames.split(" ").map((pair) => pair.split(">"))) {
        fs.mkdirSync(folder.at(`${to}/..`), { recursive: true });
        fs.renameSync(folder.at(from!), folder.at(to!));
      }
      if (when === "between sessions") {
        copy = new TestCopy(copy.path, folder.capture.reader(await scanFolder(copy.path)));
      }
      await expectBatch(folder, copy, 0);
    }
  });

  test("a file that is renamed on its way, or after it has grown, is sent once", async () => {
    using folder = new CapturedFolder();
    const copy = folder.newCopy();
    folder.write("part", Buffer.alloc(2 * MIB, "x"));
    const rename = (): unknown =>
      fs.existsSync(folder.at("part")) && fs.renameSync(folder.at("part"), folder.at("log"));
    expect(await copy.pull(rename)).toBe(2 * MIB);
    fs.appendFileSync(folder.at("log"), "more");
    fs.renameSync(folder.at("log"), folder.at("log.1"));
    await expectBatch(folder, copy, 4);
  });

  test("a hard link sends no contents, changes in place, and can be replaced by an equal file", async () => {
    using folder = new CapturedFolder();
    folder.write("a");
    const copy = folder.newCopy();
    await copy.pull();
    fs.linkSync(folder.at("a"), folder.at("b"));
    await expectBatch(folder, copy, 0);
    const { ino } = fs.statSync(`${copy.path}/a`);
    folder.write("b", "both");
    await expectBatch(folder, copy, 4);
    expect(fs.statSync(`${copy.path}/a`).ino).toBe(ino);
    fs.rmSync(folder.at("b"));
    folder.write("b", "both");
    await expectBatch(folder, copy, 0);
  });

  test("a database's second name, which lacks the log, takes no commit away", async () => {
    using folder = new CapturedFolder();
    const copy = folder.newCopy();
    using database = new Database(folder.at("a.db"));
    database.run("PRAGMA synchronous = OFF; CREATE TABLE t(a); PRAGMA journal_mode = WAL");
    fs.linkSync(folder.at("a.db"), folder.at("b.db"));
    await copy.pull();
    database.run("INSERT INTO t VALUES (1)");
    fs.chmodSync(folder.at("b.db"), 0o640);
    await copy.pull();
    expect(copy.query("SELECT count(*) FROM t")).toEqual([1]);
    database.close();
    await folder.capture.onProgramEnd();
    await copy.pull();
    expect(fs.statSync(`${copy.path}/a.db`).nlink).toBe(2);
  });

  test("a table matches the checksum of a backup of format 1, which lacks the names that are not UTF-8", async () => {
    using folder = new CapturedFolder();
    writeSampleTree(folder.at("tree"));
    const whole = await scanFolder(folder.path);
    const { checksum } = await whole.filter(hasUtf8Names);
    expect([checksum === whole.checksum, whole.matches(checksum)]).toEqual([false, true]);
  });

  test("a write through a new link is not undone when the first name is compared again", async () => {
    using folder = new CapturedFolder();
    folder.write("a");
    const copy = folder.newCopy();
    await copy.pull();
    fs.linkSync(folder.at("a"), folder.at("b"));
    fs.appendFileSync(folder.at("b"), "more");
    fs.renameSync(folder.at("b"), folder.at("c"));
    await copy.pull();
    fs.chmodSync(folder.at("a"), 0o600);
    await expectBatch(folder, copy, 0);
  });

  test("a follower keeps an excluded disk", async () => {
    using folder = new CapturedFolder();
    using other = new CapturedFolder();
    using disk = FullDisk.at(other.at("tmp/usb"), MIB);
    for (const path of ["tmp/a", "tmp/usb/b"]) other.write(path);
    folder.exclude = ["tmp/"];
    const table = await scanFolder(other.path);
    const copy = new TestCopy(other.path, folder.capture.reader(await decodeTable(encodeTable(table))));
    await copy.pull();
    // Only root can mount a disk.
    expect(copy.paths).toEqual(disk === undefined ? [] : ["tmp", "tmp/usb", "tmp/usb/b"]);
  });

  test("the contents of a folder leave the copy when it is tagged as a cache", async () => {
    using folder = new CapturedFolder();
    folder.write("thumbs/deep/a");
    const copy = folder.newCopy();
    await copy.pull();
    folder.write("thumbs/CACHEDIR.TAG", "Signature: 8a477f597d28d172789f06886806bc55");
    await copy.pull();
    expect(copy.paths).toEqual(["thumbs"]);
  });
});
