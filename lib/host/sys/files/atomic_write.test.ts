import { expect, test } from "bun:test";
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder, thrownBy } from "../../../base/testing/mod.ts";
import { diskWithPowerFor, fullDisk } from "../testing/failing_disk.ts";
import { createFile, replaceFile } from "./atomic_write.ts";

/** Nothing here takes more system calls. */
const CALLS_MAX = 100;
let folder: string;
let path: string;

eachInFolder((temporary) => {
  folder = temporary;
  path = join(folder, "secret");
});

/** Whether `run` needs no more than `calls` that change the disk, after which the power fails. */
function isDoneWithin(calls: number, run: () => void): boolean {
  using _disk = diskWithPowerFor(calls);
  try {
    run();
    return true;
  } catch {
    return false;
  }
}

const found = () => (existsSync(path) ? readFileSync(path, "utf8") : undefined);

test("a file is its owner's alone whatever the umask, unless it is given another mode", () => {
  const before = process.umask(0);
  try {
    replaceFile(path, "one");
    expect(statSync(path).mode & 0o777).toBe(0o600);
    process.umask(0o777);
    replaceFile(path, "two");
    expect(statSync(path).mode & 0o777).toBe(0o600);
    replaceFile(path, "three", 0o644);
    expect(statSync(path).mode & 0o777).toBe(0o644);
  } finally {
    process.umask(before);
  }
  expect(found()).toBe("three");
  expect(readdirSync(folder)).toEqual(["secret"]);
});

test("a file is created once", () => {
  expect(createFile(path, "one")).toBe(true);
  expect(createFile(path, "two")).toBe(false);
  expect(found()).toBe("one");
  expect(readdirSync(folder)).toEqual(["secret"]);
});

test.skipIf(process.geteuid?.() === 0)("a folder that cannot be written is an error; nothing was changed", () => {
  chmodSync(folder, 0o500);
  expect(() => replaceFile(path, "one")).toThrow("Nothing was changed");
  chmodSync(folder, 0o700);
});

test("what a crash left is removed by the next writer, what another one is writing is not", () => {
  const names = [".secret.old", ".secret.young", ".other.old"];
  for (const name of names) writeFileSync(join(folder, name), "x");
  for (const name of [".secret.old", ".other.old"]) utimesSync(join(folder, name), 1, 1);
  replaceFile(path, "one");
  expect(readdirSync(folder).sort()).toEqual([".other.old", ".secret.young", "secret"]);
});

test("bytes are on the disk before they get their name, and the name before it is said to be there", () => {
  using disk = diskWithPowerFor(CALLS_MAX);
  replaceFile(path, new Uint8Array(250));
  expect(disk.done).toEqual([
    "openSync",
    "fchmodSync",
    "writeSync",
    "writeSync",
    "writeSync",
    "fsyncSync",
    "renameSync",
    "openSync",
    "fsyncSync",
  ]);
});

for (
  const [how, write, old] of [["replaces", replaceFile, "o".repeat(250)], ["creates", createFile, undefined]] as const
) {
  test(`whenever the power fails while a process ${how} a file, the old or the new one is there`, () => {
    const states = new Set<string | undefined>();
    let isDone = false;
    for (let calls = 0; !isDone && calls < CALLS_MAX; calls++) {
      rmSync(path, { force: true });
      if (old !== undefined) replaceFile(path, old);
      isDone = isDoneWithin(calls, () => void write(path, "n".repeat(250)));
      states.add(found());
    }
    expect(found()).toBe("n".repeat(250));
    expect(states).toEqual(new Set([old, "n".repeat(250)]));
  });
}

test("a full disk is told as one, and the old file is still there", () => {
  replaceFile(path, "one");
  {
    using _disk = fullDisk();
    const error = thrownBy(() => replaceFile(path, "two"));
    expect(error.code).toBe("RESOURCE_EXHAUSTED");
    expect(error.message).toBe(`writing ${path}: the disk is full. Nothing was changed. Make room and try again.`);
  }
  expect(found()).toBe("one");
  expect(readdirSync(folder)).toEqual(["secret"]);
});
