import { afterEach, expect, setSystemTime, spyOn, test } from "bun:test";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { MINUTE } from "../../base/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { buildPackage } from "../build_package.ts";
import { packageManifest } from "./open_package.ts";

const LIBRARY = "node_modules/library/a.js";
const OLD_SECONDS = 1_000_000;

afterEach(() => setSystemTime());

/** A program in a test's home. The clock is put forward, so that its files count as settled. */
class Program {
  readonly folder: string;
  readonly file: string;
  readonly cache: string;

  constructor({ home }: TestHome) {
    this.folder = join(fs.realpathSync(dirname(home)), "web");
    this.file = join(this.folder, LIBRARY);
    this.cache = join(home, "cache/file-hashes-1/web");
    fs.mkdirSync(dirname(this.file), { recursive: true });
    fs.writeFileSync(join(this.folder, "cell.toml"), '[cell]\ncommand = ["sleep", "1"]\n');
    fs.writeFileSync(join(dirname(this.file), "b.js"), "other");
    this.write("one");
    setSystemTime(Date.now() + 10 * MINUTE);
  }

  /** Writes the file in a later tick of the kernel's clock than before, and always with the same modification time. */
  write(text: string, path = this.file): void {
    const before = fs.statSync(this.file, { throwIfNoEntry: false })?.ctimeMs;
    do {
      fs.writeFileSync(path, text);
      fs.utimesSync(path, OLD_SECONDS, OLD_SECONDS);
    } while (fs.statSync(path).ctimeMs === before);
  }

  /** Builds, and returns the names of the library's files that were read. */
  async readByBuild(): Promise<string[]> {
    using open = spyOn(fs, "openSync");
    await buildPackage(this.folder);
    const paths = open.mock.calls.map(([path]) => String(path)).filter((path) => dirname(path) === dirname(this.file));
    return [...new Set(paths.map((path) => basename(path)))].sort();
  }

  /** Expects that a build packs `text`, under the same hash as a build without the cache. Returns that hash. */
  async expectPacked(text: string): Promise<string> {
    const { sha256, path } = await buildPackage(this.folder);
    expect(fs.readFileSync(join(path, "app", LIBRARY), "utf8")).toBe(text);
    fs.rmSync(dirname(this.cache), { recursive: true, force: true });
    expect((await buildPackage(this.folder)).sha256).toBe(sha256);
    return sha256;
  }
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

test("a build reads only the sources that have changed, even if they keep their size and time", async () => {
  await using home = new TestHome();
  const program = new Program(home);
  expect(await program.readByBuild()).toEqual(["a.js", "b.js"]);
  expect(await program.readByBuild()).toEqual([]);
  program.write("two");
  expect(await program.readByBuild()).toEqual(["a.js"]);
  await program.expectPacked("two");
});

test("a file that is replaced by another of the same size and time is packed anew", async () => {
  await using home = new TestHome();
  const program = new Program(home);
  await program.expectPacked("one");
  program.write("two", `${program.file}.new`);
  fs.renameSync(`${program.file}.new`, program.file);
  await program.expectPacked("two");
});

test("a change within the same instant is packed, also by a much later build", async () => {
  await using home = new TestHome();
  const program = new Program(home);
  const frozen = fs.statSync(program.file);
  const { statSync } = fs;
  const coarse = (path: string, options?: fs.StatSyncOptions) =>
    path === program.file ? frozen : statSync(path, options);
  using _stat = spyOn(fs, "statSync").mockImplementation(coarse as typeof statSync);
  setSystemTime(Math.ceil(frozen.ctimeMs));
  await buildPackage(program.folder);
  fs.writeFileSync(program.file, "two");
  setSystemTime(Date.now() + 10 * MINUTE);
  await program.expectPacked("two");
});

test("a changed mode is packed", async () => {
  await using home = new TestHome();
  const program = new Program(home);
  await program.expectPacked("one");
  fs.chmodSync(program.file, 0o755);
  expect(packageManifest(await program.expectPacked("one")).tree?.executables).toEqual([`app/${LIBRARY}`]);
});

test("a damaged cache changes no package, even if it names an earlier content", async () => {
  await using home = new TestHome();
  const program = new Program(home);
  await program.expectPacked("one");
  program.write("two");
  await program.expectPacked("two");
  const whole = fs.readFileSync(program.cache, "utf8");
  expect(whole).toContain(hashOf("two"));
  for (const damaged of [whole.replace(hashOf("two"), hashOf("one")), whole.slice(0, -9), "", "\0".repeat(200)]) {
    fs.writeFileSync(program.cache, damaged);
    await program.expectPacked("two");
  }
  fs.rmSync(program.cache);
  fs.mkdirSync(program.cache);
  await program.expectPacked("two");
});

test("two processes that build at once get the same package, and leave no wrong hash behind", async () => {
  await using home = new TestHome();
  const program = new Program(home);
  await program.expectPacked("one");
  program.write("two");
  const script = `Date.now = () => ${Date.now()};
    const { buildPackage } = await import(${JSON.stringify(join(import.meta.dir, "../build_package.ts"))});
    console.log((await buildPackage(${JSON.stringify(program.folder)})).sha256);`;
  const env = { ...process.env, CELL_HOME: home.home };
  const printed = await Promise.all(
    [1, 2].map(() => Bun.spawn([process.execPath, "-e", script], { env }).stdout.text()),
  );
  const sha256 = await program.expectPacked("two");
  expect(printed).toEqual([`${sha256}\n`, `${sha256}\n`]);
});
