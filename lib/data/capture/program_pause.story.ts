import { describe, expect, spyOn, test } from "bun:test";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { holdsWithin, MINUTE, SECOND } from "../../base/mod.ts";
import { lacksTools } from "../../base/testing/mod.ts";
import { FileImage } from "./file_image.ts";
import { ProgramPause } from "./program_pause.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";

const NAMES = ["0", "1", "2", "3"];
/** Each program writes the same count into all files in turn, and never rests. */
const PROGRAMS = {
  overwrites: "fds = [os.open(n, os.O_RDWR) for n in names]\ndef put(i, text): os.pwrite(fds[i], text, 0)",
  maps: "ms = [mmap.mmap(os.open(n, os.O_RDWR), 0) for n in names]\ndef put(i, text): ms[i][:8] = text",
  replaces: "def put(i, text):\n  with open('new', 'wb') as f: f.write(text)\n  os.rename('new', names[i])",
};

async function start(folder: CapturedFolder, program: string): Promise<Bun.Subprocess> {
  for (const name of NAMES) folder.write(name, "0".repeat(300_000));
  const script = `import itertools, mmap, os\nnames = ${JSON.stringify(NAMES)}\n${program}\nprint(flush=True)\n` +
    "for n in itertools.count():\n  for i in range(len(names)): put(i, b'%08d' % n)";
  const child = Bun.spawn(["python3", "-c", script], { cwd: folder.path });
  await child.stdout.getReader().read();
  folder.pids = [child.pid];
  folder.mayPause = true;
  return child;
}

function isStopped(pid: number): boolean {
  return /\) T /.test(readFileSync(`/proc/${pid}/stat`, "utf8"));
}

describe.skipIf(process.platform !== "linux" || lacksTools("python3"))("a program that waits for no batch", () => {
  test.each(Object.keys(PROGRAMS) as (keyof typeof PROGRAMS)[])(
    "each batch is of one moment if it %s files",
    async (kind) => {
      using folder = new CapturedFolder();
      await using program = await start(folder, PROGRAMS[kind]);
      const copy = folder.newCopy();
      const seen = new Set<number>();
      while (seen.size < 10) {
        await copy.pull();
        const counts = NAMES.map((name) => Number(copy.text(name).slice(0, 8)));
        expect(copy.lacking).toEqual([]);
        expect(counts).toEqual(counts.toSorted((one, other) => other - one));
        expect(counts[0]! - counts.at(-1)!).toBeLessThanOrEqual(1);
        expect(isStopped(program.pid)).toBe(false);
        seen.add(counts[0]!);
      }
    },
    MINUTE,
  );

  test("it is stopped if it overwrites a file between each hashing and copying of it", async () => {
    using folder = new CapturedFolder();
    await using program = Bun.spawn(["sleep", "1000"]);
    folder.pids = [program.pid];
    folder.mayPause = true;
    let versions = 0;
    const overwrite = (): void => folder.write("table", String(++versions).padEnd(300_000));
    overwrite();
    const { differences } = FileImage.prototype;
    using _passes = spyOn(FileImage.prototype, "differences").mockImplementation(function (this: FileImage, ...args) {
      if (!isStopped(program.pid)) overwrite();
      return differences.apply(this, args);
    });
    const copy = folder.newCopy();
    await copy.pull();
    expect(Number(copy.text("table"))).toBe(versions);
  }, MINUTE);

  test("it is not stopped for a single database", async () => {
    using folder = new CapturedFolder();
    await using _program = await start(
      folder,
      "import signal, sqlite3\nsignal.signal(signal.SIGCONT, lambda *_: open('../resumed', 'w'))\n" +
        "db = sqlite3.connect('a.db', isolation_level=None)\ndb.executescript('PRAGMA journal_mode = WAL; CREATE TABLE t (n)')\n" +
        "def put(i, text): db.execute('INSERT INTO t VALUES (1)')",
    );
    const copy = folder.newCopy();
    const followCommits = async (): Promise<void> => {
      for (const counts = new Set<unknown>(); counts.size < 10; counts.add(copy.query("SELECT count(*) FROM t")[0])) {
        await copy.pull();
      }
    };
    // The first batch reads several files.
    await followCommits();
    rmSync(join(folder.top, "resumed"), { force: true });
    await followCommits();
    expect(existsSync(join(folder.top, "resumed"))).toBe(false);
  }, MINUTE);

  test("a pause ends by itself if its holder stalls", async () => {
    await using program = Bun.spawn(["sleep", "1000"]);
    const pause = new ProgramPause(() => [program.pid]);
    pause.hold(pause);
    expect(await holdsWithin(SECOND, () => isStopped(program.pid))).toBe(true);
    expect(await holdsWithin(10 * SECOND, () => !isStopped(program.pid))).toBe(true);
    expect(pause.isHeld).toBe(false);
  }, MINUTE);
});
