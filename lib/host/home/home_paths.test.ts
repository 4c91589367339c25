import { expect, test } from "bun:test";
import { chmodSync, chownSync, mkdirSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInHome, thrownBy } from "../../base/testing/mod.ts";
import {
  cacheDirectory,
  dataDirectory,
  existingRunDirectory,
  home,
  keysDirectory,
  logsDirectory,
  packagesDirectory,
  runDirectory,
} from "./home_paths.ts";

let folder: string;

eachInHome((path) => void (folder = path));

const isRoot = process.getuid?.() === 0;

test("the home is CELL_HOME, made absolute, and ~/.cell without it", () => {
  process.env["CELL_HOME"] = "relative";
  expect(home()).toBe(join(process.cwd(), "relative"));
  process.env["CELL_HOME"] = "";
  expect(home()).toEndWith("/.cell");
});

test("directories are created for their owner alone", () => {
  const inner = [runDirectory, cacheDirectory, logsDirectory, packagesDirectory, keysDirectory, dataDirectory];
  const paths = [...inner.map((directory) => directory()), dataDirectory("hello"), home()];
  for (const path of paths) expect(statSync(path).mode & 0o777).toBe(0o700);
});

test("a link to a folder that is missing is named with its target", () => {
  symlinkSync(join(folder, "usb"), join(dataDirectory(), "notes"));
  expect(thrownBy(() => dataDirectory("notes")).message).toContain(`a link to ${folder}/usb, which is missing`);
});

test("looking creates nothing", () => {
  expect(existingRunDirectory()).toBeUndefined();
  expect(() => statSync(home())).toThrow();
  expect(existingRunDirectory()).toBeUndefined();
  const run = runDirectory();
  expect(existingRunDirectory()).toBe(run);
});

test("another user's home is refused with its path and its owner", () => {
  // Root may give a directory away; anybody else finds one of root's.
  if (isRoot) {
    mkdirSync(home());
    chownSync(home(), 65534, 65534);
  } else {
    process.env["CELL_HOME"] = "/usr";
  }
  for (const look of [runDirectory, existingRunDirectory]) {
    const error = thrownBy(look);
    expect(error.code).toBe("PERMISSION_DENIED");
    expect(error.message).toContain(`using ${home()}: it belongs to uid ${isRoot ? 65534 : 0} (`);
    expect(error.message).toContain(
      `Run sudo -u ${isRoot ? "nobody" : "root"} CELL_HOME=${home()} cell ..., or set CELL_HOME`,
    );
  }
});

test("a home that others may write to is refused", () => {
  mkdirSync(home());
  chmodSync(home(), 0o777);
  const error = thrownBy(runDirectory);
  expect(error.code).toBe("PERMISSION_DENIED");
  expect(error.message).toContain("0777");
  expect(error.message).toContain(`chmod 700 ${home()}`);
});

test("a home that others may read is fine; a directory in it that they may look into is closed", () => {
  mkdirSync(home(), { mode: 0o755 });
  const run = runDirectory();
  for (const look of [runDirectory, existingRunDirectory]) {
    chmodSync(run, 0o755);
    expect(look()).toBe(run);
    expect(statSync(run).mode & 0o777).toBe(0o700);
  }
});

test("a directory that others could write into is refused where the home lets them in, and closed where it does not", () => {
  mkdirSync(home(), { mode: 0o755 });
  const run = runDirectory();
  chmodSync(run, 0o770);
  expect(thrownBy(runDirectory).message).toContain(`chmod 700 ${run}`);
  expect(thrownBy(existingRunDirectory).message).toContain(`chmod 700 ${run}`);
  chmodSync(home(), 0o700);
  runDirectory();
  expect(statSync(run).mode & 0o777).toBe(0o700);
});

test("a file in the way of the home or of the run directory is named", () => {
  writeFileSync(home(), "");
  expect(thrownBy(runDirectory).message).toContain(`${home()} as a directory: it is a file`);
  rmSync(home());
  mkdirSync(home());
  writeFileSync(join(home(), "run"), "");
  const error = thrownBy(runDirectory);
  expect(error.code).toBe("FAILED_PRECONDITION");
  expect(error.message).toContain(`${join(home(), "run")} as a directory: it is a file`);
});

test("a home below a file says that a file is in the way", () => {
  writeFileSync(join(folder, "file"), "");
  process.env["CELL_HOME"] = join(folder, "file", "home");
  expect(thrownBy(runDirectory).message).toContain("a file is in the way");
});

test("a place where nothing can be created is an error that says what to do", () => {
  process.env["CELL_HOME"] = "/proc/cell-home";
  const error = thrownBy(runDirectory);
  expect(["FAILED_PRECONDITION", "PERMISSION_DENIED"]).toContain(error.code);
  expect(error.message).toContain("cannot create /proc/cell-home");
  expect(error.message).toContain("Set CELL_HOME");
});

test.skipIf(isRoot)("a read-only parent is refused with its owner", () => {
  chmodSync(folder, 0o500);
  const error = thrownBy(runDirectory);
  chmodSync(folder, 0o700);
  expect(error.code).toBe("PERMISSION_DENIED");
  expect(error.message).toContain(folder);
});
