/** The capture of a real process under the filter of `open_files`. */
import { describe, expect, test } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { holdsWithin, KIB, MIB, MINUTE } from "../../base/mod.ts";
import { lacksTools, soakSize } from "../../base/testing/mod.ts";
import { canInterceptChildren, canInterceptWrites } from "../../host/sys/file_calls/mod.ts";
import { LAUNCHER } from "../intercept/testing/mod.ts";
import { WRITE_LOGS } from "../watch/mod.ts";
import { CapturedFolder } from "./testing/captured_folder.ts";
import { InterceptedPython } from "./testing/intercepted_python.ts";
import { buildIn, type Mistake, SYNCED_FILE } from "./testing/mistakes.ts";

const SET_UP = `log, f = create("${SYNCED_FILE}"), create("f"); r, w = pipe(); fsync(log)`;
/** A splice from an empty pipe is notified at once, and writes when the pipe is filled. */
const BEGIN_LATE_WRITE = `
lseek(f, 300000, 0); late = threading.Thread(target=splice, args=(r, f, 4)); late.start()
while b"pipe" not in read(wchan := open(f"/proc/self/task/{late.native_id}/wchan", 0), 99): close(wchan)`;
const END_LATE_WRITE = 'write(w, b"late"); late.join()';
const STEPS = [
  'pwrite(log, b"commit", 5)',
  'pwrite(f, b"page", 131070)',
  BEGIN_LATE_WRITE,
  END_LATE_WRITE,
  'rename("f", "g")',
  'lseek(f, 400000, 0); write(f, b"plain"); writev(f, [b"a", urandom(200000)])',
  'pwritev(f, [b"a", urandom(200000)], 7)',
  "lseek(f, 0, 0); sendfile(f, log, 0, 150000); copy_file_range(log, f, 150000)",
  "copy_file_range(log, f, 10, 0, 800000)",
  "libc.fallocate(f, 3, ctypes.c_long(8192), ctypes.c_long(300000))",
  `${BEGIN_LATE_WRITE}\nftruncate(f, 100); ${END_LATE_WRITE}`,
  "pwrite(f, urandom(1000000), 0)",
  "ftruncate(f, 500001); ftruncate(f, 1000000)",
  'truncate("g", 400001); truncate("g", 1000000)',
  'pwrite(open("g", O_WRONLY | O_TRUNC), b"x", 999999)',
  'pwrite(open("g", O_WRONLY | O_APPEND), b"appended", 0)',
  'pwrite(open("g", O_WRONLY | O_DSYNC), b"synced", 0)',
  'mkdir("d"); rename("g", "d/g"); pwrite(f, b"moved", 9); rename("d", "e")',
  'link("e/g", "h")',
  'unlink("e/g"); pwrite(f, b"by a name that is gone", 700000)',
  "for n in range(5000): pwrite(f, b'many', n * 200)",
  // This hides the descriptors, except from root.
  'libc.prctl(4, 0); pwrite(f, b"not dumpable", 600000)',
];

/** Each thread writes a rising number to three places in turn, and now and then renames a file. It never syncs. */
const ORDERED_WRITERS = `
def count(name, a, b):
    for n in range(1, 10**9):
        for fd, at in (a, 200000), (b, 0), (a, 0): pwrite(fd, n.to_bytes(4, "little") * 2048, at)
        if n % 8 == 0: rename(f"{name}b{n - 8}", f"{name}b{n}")
for name in "xy":
    files = [create(name + end, 0) for end in ("a", "b0")]
    for fd in files: ftruncate(fd, 300000)
    threading.Thread(target=count, args=(name, *files)).start()`;

async function firstUncopiedStep(): Promise<string | undefined> {
  await using python = new InterceptedPython();
  await python.run(SET_UP);
  for (const step of STEPS) {
    await python.run(`${step}\nfsync(log)`);
    if (!await python.isCopied()) return step;
  }
  return undefined;
}

describe.skipIf(!canInterceptWrites() || lacksTools("python3"))("an intercepted program", () => {
  test("has all its changes in the copy when a sync returns", async () => {
    expect(await firstUncopiedStep()).toBeUndefined();
  });

  test.each<[Mistake, string]>([
    ["a skipped sync", "commit"],
    ["only the synced file", "page"],
    ["a mark cleared before its write", END_LATE_WRITE],
    ["a skipped rename", "rename"],
  ])("shows this mistake: %s", async (mistake, step) => {
    using _mistake = buildIn(mistake);
    expect(await firstUncopiedStep()).toContain(step);
  });

  test("is copied as of one moment, although it never pauses", async () => {
    await using python = new InterceptedPython();
    python.isSoleCopy = true;
    await python.run(ORDERED_WRITERS);
    const numberAt = (name: string, at: number): number => {
      const bytes = readFileSync(join(python.copy.path, name)).subarray(at, at + 8 * KIB);
      expect(bytes.equals(Buffer.alloc(8 * KIB, bytes.subarray(0, 4)))).toBeTrue();
      return bytes.readUInt32LE();
    };
    for (const states = new Set<number>(); states.size < soakSize(200, 10_000);) {
      await python.run("sched_yield()");
      await python.pull();
      const names = readdirSync(python.copy.path).sort();
      expect(names).toHaveLength(4);
      for (const [a, b] of [names.slice(0, 2), names.slice(2)]) {
        const first = numberAt(a!, 200_000);
        const second = numberAt(b!, 0);
        const third = numberAt(a!, 0);
        expect(["0 0", "1 0", "0 1"]).toContain(`${first - second} ${second - third}`);
        expect(third - Number(b!.slice(2))).toBeWithin(0, 9);
        states.add(first);
      }
    }
  });

  test("sends one page for a small write, and its sync outlasts failures and signals", async () => {
    await using python = new InterceptedPython();
    await python.run(SET_UP);
    python.failures = 3;
    await python.run(`
signal.signal(signal.SIGALRM, lambda *_: None); signal.siginterrupt(signal.SIGALRM, False)
signal.setitimer(signal.ITIMER_REAL, 0.002, 0.002)
pwrite(f, b"row", 500000); assert libc.fdatasync(f) == 0`);
    expect([python.failures, python.sentBytes, await python.isCopied()]).toEqual([0, 4 * KIB, true]);
  });

  test("has each synchronous write counted until its thread calls again or exits", async () => {
    await using python = new InterceptedPython();
    const { synchronousWrites: writes } = python;
    await python.run(`${SET_UP}; d, s = open("f", O_WRONLY | O_DSYNC), open("f", O_WRONLY | O_SYNC)`);
    writes.hasNew();
    const synchronous = [
      'pwrite(d, b"x", 0)',
      'write(s, b"x")',
      'writev(dup(d), [b"x"])',
      'pwritev2(f, b"x", 0, RWF_DSYNC)',
      'pwritev2(f, b"x", 0, RWF_SYNC)',
      "sendfile(d, log, 0, 1)",
      "copy_file_range(log, d, 1, 0, 0)",
    ];
    for (const step of synchronous) {
      await python.run('pwrite(f, b"x", 0); write(f, b"x"); fsync(f)');
      expect(writes.hasNew()).toBeFalse();
      // The interpreter's answer is the thread's next call.
      await python.run(step);
      expect(writes.hasNew(), step).toBeTrue();
    }
    await python.run(`
written = threading.Event()
def last(): pwrite(d, b"x", 0); written.set(); read(r, 1)
threading.Thread(target=last).start(); written.wait()`);
    expect([writes.hasNew(), writes.hasNew()]).toEqual([true, true]);
    await python.run('write(w, b"x")');
    expect(await holdsWithin(MINUTE, () => !writes.hasNew())).toBeTrue();
  });

  test("gets no io_uring, and a mapped file is unprotected from before the mapping until its close", async () => {
    await using python = new InterceptedPython();
    await python.run(`${SET_UP}; assert libc.syscall(425, 1, 0) == -1 and ctypes.get_errno() == 38`);
    await python.run('m = mmap.mmap(f, 0); m[:6] = b"mapped"; m.close()');
    expect(python.copy.lacking).toEqual(["f"]);
    await python.run('rename("f", "g"); fsync(log)');
    expect(python.copy.lacking).toEqual(["g"]);
    await python.run("close(f); fsync(log)");
    expect([python.copy.lacking, await python.isCopied()]).toEqual([[], true]);
  });

  test("has a file unprotected from before mprotect makes its mapping writable", async () => {
    await using python = new InterceptedPython();
    await python.run(`${SET_UP}; at = ctypes.c_void_p(libc.mmap(None, 4096, 1, 1, f, None))`);
    await python.run("threading.Thread().start(); fsync(log)");
    expect(python.copy.lacking).toEqual([]);
    await python.run("assert libc.mprotect(at, 4096, 3) == 0; ctypes.memset(at, 7, 9); libc.mprotect(at, 4096, 1)");
    expect(python.copy.lacking).toEqual(["f"]);
  });

  test("has a change copied that an outside process made through a mapping", async () => {
    await using python = new InterceptedPython();
    await python.run(`${SET_UP}; utime("f", (1, 1)); fsync(log)`);
    await Bun.$`python3 -c 'import mmap, os; mmap.mmap(os.open("f", os.O_RDWR), 0)[:7] = b"outside"'`.cwd(
      python.folder.path,
    );
    await python.run("fsync(log)");
    expect(await python.isCopied()).toBeTrue();
  });

  test("cannot intercept children of its own, and the trial shows that", async () => {
    await using python = new InterceptedPython();
    const script = `import { canInterceptChildren } from "${import.meta.resolve("../../host/sys/file_calls/mod.ts")}";
      process.exit(canInterceptChildren(${JSON.stringify(LAUNCHER)}) ? 0 : 7)`;
    expect(canInterceptChildren(LAUNCHER)).toBeTrue();
    await python.run(
      `import subprocess; assert subprocess.call(${JSON.stringify([process.execPath, "-e", script])}) == 7`,
    );
  });

  test.skipIf(process.geteuid!() !== 0)(
    "starts and is copied on a full disk, and gets its log once there is room",
    async () => {
      const folder = new CapturedFolder();
      await Bun.$`mount -t tmpfs -o size=16m tmpfs ${folder.path}`;
      writeFileSync(folder.at("filler"), new Uint8Array(14 * MIB));
      await using python = new InterceptedPython(folder);
      await using _disk = { [Symbol.asyncDispose]: async () => void await Bun.$`umount --lazy ${folder.path}` };
      await python.run(`${SET_UP}; pwrite(f, b"full", 500000); fsync(f)`);
      expect(await python.isCopied()).toBeTrue();
      await python.run('truncate("filler", 0)');
      expect(await holdsWithin(MINUTE, () => readdirSync(folder.at(WRITE_LOGS)).length > 0)).toBeTrue();
      await python.run('pwrite(f, b"room", 700000); fsync(f)');
      expect(await python.isCopied()).toBeTrue();
    },
  );
});
