import { describe, expect, test } from "bun:test";
import { chmodSync, chownSync, lchownSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { findAbove, passedOver, UntrustedImports, UntrustedPackageFilter } from "./mod.ts";

let root: string;
eachInFolder((path) => {
  root = path;
  // As a folder for several users is: a closed one would close everything in it.
  chmodSync(root, 0o755);
});

/** Writes a file with folders that only their owner can write; returns its path. */
function write(name: string, text = "{}"): string {
  const path = join(root, name);
  mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
  writeFileSync(path, text, { mode: 0o644 });
  return path;
}

test("the nearest file that counts is found, from the folder that the source really lies in", () => {
  const source = write("project/src/hello.ts");
  const outer = write("project/tsconfig.json");
  expect(findAbove(source, "tsconfig.json")).toEqual({ path: outer, passedOver: [] });
  write("other/tsconfig.json");
  symlinkSync(source, join(root, "other/link.ts"));
  expect(findAbove(join(root, "other/link.ts"), "tsconfig.json").path).toBe(outer);
  const inner = write("project/src/tsconfig.json");
  expect(findAbove(source, "tsconfig.json").path).toBe(inner);
  expect(passedOver(source)).toEqual([]);
});

test("what lies in a folder that everybody can write is passed over, and the walk goes on above it", () => {
  const source = write("mine/shared/own/hello.ts");
  const mine = write("mine/tsconfig.json");
  const shared = write("mine/shared/tsconfig.json");
  const folder = join(root, "mine/shared");
  // A folder that is shared on purpose is not to be closed.
  for (const [mode, advice] of [[0o777, `. Close it to others: chmod -R go-w ${folder}`], [0o1777, ""]] as const) {
    chmodSync(folder, mode);
    const refusal = `${shared} is passed over: others can write ${folder}${advice}`;
    expect(findAbove(source, "tsconfig.json")).toEqual({ path: mine, passedOver: [refusal] });
    expect(passedOver(source)).toContain(refusal);
  }
  const own = write("mine/shared/own/tsconfig.json");
  expect(findAbove(source, "tsconfig.json").path).toBe(own);
});

test("a file that everybody can write, and a link into a folder of everybody, are passed over", () => {
  const source = write("project/hello.ts");
  const file = write("project/package.json");
  chmodSync(file, 0o666);
  expect(passedOver(source)).toEqual([
    `${file} is passed over: others can write it. Close it to others: chmod -R go-w ${file}`,
  ]);
  const target = write("shared/cell.toml");
  chmodSync(dirname(target), 0o1777);
  symlinkSync(target, join(root, "project/cell.toml"));
  expect(passedOver(source)).toContain(
    `${join(root, "project/cell.toml")} is passed over: others can write ${dirname(target)}`,
  );
});

test("what everybody can write counts below a folder that nobody else can enter", () => {
  const source = write("mine/share/hello.ts");
  const file = write("mine/share/tsconfig.json");
  const inner = write("mine/share/node_modules/a/package.json");
  for (const path of [file, inner, dirname(file), dirname(dirname(inner))]) chmodSync(path, 0o777);
  expect(findAbove(source, "tsconfig.json").path).toBeUndefined();
  chmodSync(join(root, "mine"), 0o700);
  expect(findAbove(source, "tsconfig.json")).toEqual({ path: file, passedOver: [] });
  expect(passedOver(source)).toEqual([]);
  expect(new UntrustedPackageFilter(source).has(inner)).toBe(false);
  // Others reach it by the way that a link takes past the closed folder.
  const link = join(root, "mine/share/cell.toml");
  symlinkSync(write("open/cell.toml"), link);
  chmodSync(join(root, "open"), 0o777);
  expect(passedOver(source)).toEqual([expect.stringContaining(`others can write ${join(root, "open")}`)]);
});

test("a link that leads in a circle is nothing", () => {
  const source = write("hello.ts");
  symlinkSync("tsconfig.json", join(root, "tsconfig.json"));
  expect(findAbove(source, "tsconfig.json")).toEqual({ path: undefined, passedOver: [] });
});

test("packages in a folder of everybody are hidden, those in a project below it are not", () => {
  const source = write("shared/project/hello.ts");
  const foreign = write("shared/node_modules/a/package.json");
  const own = write("shared/project/node_modules/a/package.json");
  chmodSync(join(root, "shared"), 0o1777);
  const hidden = new UntrustedPackageFilter(source);
  expect([foreign, own, source].map((path) => hidden.has(path))).toEqual([true, false, false]);
});

const DAEMON = 1;
const UNLISTED = 54_321;

describe.skipIf(process.getuid?.() !== 0)("with several users (needs root)", () => {
  /** The expressions for what is refused in the test's folder. Other users may have files beside it. */
  const refusedFor = (sources: UntrustedImports) =>
    sources.refusals().filter(({ path }) => path.startsWith(root)).map(({ modules }) => new RegExp(modules));

  /** Whether a tsconfig.json counts, with these owners and modes of itself and its folder. */
  function counts(file: { uid: number }, folder: { uid: number; gid: number; mode: number }, sourceUid = 0): boolean {
    const source = write("project/src/hello.ts");
    const path = write("project/tsconfig.json");
    chownSync(source, sourceUid, sourceUid);
    chownSync(path, file.uid, file.uid);
    chownSync(dirname(path), folder.uid, folder.gid);
    chmodSync(dirname(path), folder.mode);
    return findAbove(source, "tsconfig.json").path === path;
  }

  test("files of another user count only beside a source of the same user", () => {
    const folder = { uid: 0, gid: 0, mode: 0o755 };
    expect(counts({ uid: 0 }, folder)).toBe(true);
    expect(counts({ uid: UNLISTED }, folder)).toBe(false);
    expect(counts({ uid: UNLISTED }, folder, UNLISTED)).toBe(true);
  });

  test("what others have put into a shared folder is not imported, and nothing in it", () => {
    const source = write("shared/project/hello.ts");
    const own = [write("shared/part.js"), write("shared/lib/part.ts"), write("shared/project/part.ts")];
    const foreign = [write("shared/part.ts"), write("shared/theirs/part.ts")];
    // Who names a file in a folder of one other user has chosen that user.
    own.push(write("neighbour/part.ts"));
    for (const path of [...foreign, join(root, "shared/theirs"), join(root, "neighbour"), own[3]!]) {
      chownSync(path, UNLISTED, UNLISTED);
    }
    for (const mode of [0o777, 0o1777]) {
      chmodSync(join(root, "shared"), mode);
      const sources = new UntrustedImports(source);
      expect([...own, ...foreign].filter((path) => sources.has(path))).toEqual(foreign);
      const refused = refusedFor(sources);
      const isRefused = (path: string) => refused.some((pattern) => pattern.test(path));
      expect([...own, `${foreign[0]}x`].filter(isRefused)).toEqual([]);
      expect(foreign.filter(isRefused)).toEqual(foreign);
    }
    chmodSync(join(root, "shared"), 0o755);
    expect(refusedFor(new UntrustedImports(source))).toEqual([]);
  });

  test("a shared folder may be crowded", () => {
    const source = write("shared/hello.ts");
    const foreign = Array.from({ length: 2_500 }, (_, index) => write(`shared/${index}.ts`));
    for (const path of foreign) chownSync(path, UNLISTED, UNLISTED);
    chmodSync(join(root, "shared"), 0o1777);
    const refused = refusedFor(new UntrustedImports(source));
    expect(refused).toHaveLength(3);
    expect(foreign.filter((path) => !refused.some((pattern) => pattern.test(path)))).toEqual([]);
  });

  test("a link of others is followed to what they have elsewhere", () => {
    const source = write("shared/hello.ts");
    const target = write("theirs/part.ts");
    const link = join(root, "shared/part.ts");
    symlinkSync(target, link);
    lchownSync(link, UNLISTED, UNLISTED);
    chownSync(target, UNLISTED, UNLISTED);
    chmodSync(join(root, "shared"), 0o1777);
    const sources = new UntrustedImports(source);
    expect(sources.has(link)).toBe(true);
    expect(refusedFor(sources).some((modules) => modules.test(target))).toBe(true);
  });

  test("a folder that only its owner can enter closes what is below it to others, not to that owner", () => {
    const source = write("private/project/hello.ts");
    const path = write("private/project/tsconfig.json");
    chmodSync(dirname(path), 0o777);
    chmodSync(join(root, "private"), 0o700);
    expect(findAbove(source, "tsconfig.json").path).toBe(path);
    chownSync(join(root, "private"), UNLISTED, UNLISTED);
    expect(findAbove(source, "tsconfig.json").path).toBeUndefined();
  });

  test("the owner of a folder can write it", () => {
    const folder = { uid: UNLISTED, gid: UNLISTED, mode: 0o755 };
    expect(counts({ uid: 0 }, folder)).toBe(false);
    expect(counts({ uid: 0 }, folder, UNLISTED)).toBe(true);
  });

  test("a group that others are in can write, a private group is the user itself", () => {
    for (const user of [DAEMON, UNLISTED]) {
      expect(counts({ uid: user }, { uid: user, gid: user, mode: 0o775 }, user), `${user}`).toBe(true);
    }
    expect(counts({ uid: 0 }, { uid: 0, gid: DAEMON, mode: 0o775 })).toBe(false);
    expect(counts({ uid: 0 }, { uid: 0, gid: UNLISTED, mode: 0o775 })).toBe(false);
    expect(counts({ uid: 0 }, { uid: 0, gid: DAEMON, mode: 0o755 })).toBe(true);
  });
});
