import { afterEach, beforeEach, expect, spyOn, test } from "bun:test";
import {
  chmodSync,
  cpSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { orElse } from "../../base/mod.ts";
import { Random } from "../../base/sim/mod.ts";
import {
  type Change,
  decodeTable,
  encodeChanges,
  encodeTable,
  type FileTable,
  FolderWriter,
  PLAIN_BLOCK_BYTES,
  scanFolder,
  type TableEntry,
} from "../changes/mod.ts";
import type { CopyState } from "../replication/mod.ts";
import { SPANS_MAX } from "../replication/sent_log.ts";
import { FolderCopy } from "./folder_copy.ts";
import type { Takeover } from "./forks.ts";
import { FormerOwner } from "./former_owner.ts";
import { isFork, isTail, setAsideExcluded } from "./set_aside.ts";

const FOLLOWER: CopyState = {
  id: "one",
  dataId: "data",
  history: 1,
  epoch: 1,
  fence: 1,
  role: "follower",
  isForced: false,
};
let root: string;
let folder: string;
/** The owner's view of the copy. */
let table: FileTable;
let counter: number;
let exclude: string[];
let takeovers: Takeover[];

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "cell-test-"));
  folder = join(root, "data");
  counter = 0;
  exclude = [];
  takeovers = [];
});
afterEach(() => rmSync(root, { recursive: true }));

/** The copy as an agent finds it at its start. */
function opened(): FolderCopy {
  const prepareFolder = (): void => void mkdirSync(folder, { recursive: true });
  return new FolderCopy({
    folder,
    metaFolder: join(root, "meta"),
    prepareFolder,
    exclude: () => exclude,
    takeovers: () => Promise.resolve(takeovers),
    log() {},
  });
}

async function following(setAsideUnless?: string): Promise<FolderCopy> {
  const copy = opened();
  table = await decodeTable(encodeTable(await copy.follow(FOLLOWER, setAsideUnless)));
  return copy;
}

function file(path: string, text: string): Change[] {
  return [{ kind: "file", path, size: text.length, mode: 0o644, blockBytes: PLAIN_BLOCK_BYTES, modifiedMs: 0 }, {
    kind: "write",
    path,
    offset: 0,
    bytes: Buffer.from(text),
  }];
}

function commit(copy: FolderCopy, changes: Change[]): Promise<void> {
  for (const change of changes) table.apply(change);
  return copy.receive(encodeChanges(changes), { epoch: 1, counter: ++counter, checksum: table.checksum });
}

const read = (...names: string[]): string => readFileSync(join(...names), "utf8");

test.each([1, 2, 3])("after a power cut the journal repairs files of any earlier state (seed %d)", async (seed) => {
  const random = new Random(seed);
  const copy = await following();
  const kept = random.integer(0, 19);
  for (let batch = 0; batch < 20; batch++) {
    const path = random.pick(["a", "b", "a/c", "b/d"]);
    const parent: Change[] = path.length > 1 ? [{ kind: "folder", path: path[0]! }] : [];
    await commit(copy, [
      ...parent,
      ...random.pick<Change[]>([file(path, `${batch}`.repeat(random.integer(1, 99_999))), [{ kind: "remove", path }], [{
        kind: "link",
        path,
        target: "..",
      }]]),
    ]);
    if (batch === kept) cpSync(folder, join(root, "synced"), { recursive: true, verbatimSymlinks: true });
  }
  await copy.receive(encodeChanges(file("unfinished", "x")), undefined);
  rmSync(folder, { recursive: true });
  cpSync(join(root, "synced"), folder, { recursive: true, verbatimSymlinks: true });
  const again = opened();
  expect([await again.position(), again.state!.id]).toEqual([
    { epoch: 1, counter: 20, checksum: table.checksum },
    "one",
  ]);
  expect((await scanFolder(folder)).checksum).toBe(table.checksum);
  expect(readdirSync(root).sort()).toEqual(["data", "meta", "synced"]);
});

test("a torn owner has no position as a follower, and keeps its mark until it has a whole batch", async () => {
  await opened().save({ ...FOLLOWER, role: "owner", mayBeTorn: true });
  writeFileSync(join(folder, "rows"), "torn");
  await (await following()).receive(encodeChanges(file("rows", "half")), undefined);
  expect([await opened().position(), opened().state!.mayBeTorn]).toEqual([undefined, true]);
  await commit(await following(), file("rows", "whole"));
  expect([(await opened().position())?.counter, opened().state!.mayBeTorn]).toEqual([1, undefined]);
});

test("a restart does not repeat a rename onto a later file of the same name", async () => {
  const copy = await following();
  await commit(copy, file("log", "first"));
  await commit(copy, [{ kind: "rename", path: "log.1", from: "log" }, ...file("log", "second")]);
  expect([(await opened().position())?.counter, read(folder, "log.1")]).toEqual([2, "first"]);
});

test("no rename, hard link or mode reaches a file outside of the folder", async () => {
  const copy = await following();
  const outside = join(root, "outside");
  writeFileSync(outside, "x", { mode: 0o600 });
  using writer = new FolderWriter(folder);
  const attributes = { mode: 0o777, modifiedNs: 0n };
  for (const [path, target] of [["up", root], ["out", outside]] as const) {
    await writer.apply({ kind: "link", path, target });
  }
  for (const from of ["up/outside", "out"]) {
    await writer.apply({ kind: "attributes", path: from, attributes });
    for (const kind of ["hardlink", "rename"] as const) await writer.apply({ kind, path: "a", from });
  }
  await expect(copy.receive(encodeChanges([{ kind: "rename", path: "a", from: "../outside" }]), undefined)).rejects
    .toThrow("cannot come from");
  const { mode, nlink, mtimeMs } = statSync(outside);
  expect([mode & 0o777, nlink, mtimeMs > 0]).toEqual([0o600, 1, true]);
});

test("a new session drops the unfinished batch of the one before", async () => {
  const copy = await following();
  await commit(copy, file("a", "1"));
  await copy.receive(encodeChanges(file("a", "half")), undefined);
  await copy.follow(FOLLOWER, undefined);
  await commit(copy, file("b", "2"));
  expect([(await opened().position())!.counter, read(folder, "a")]).toEqual([2, "1"]);
});

test.each([
  ["a changed byte", () => writeFileSync(join(folder, "a"), "9")],
  ["a deleted file", () => rmSync(join(folder, "a"))],
])("a copy with %s gets a new id, takes no batch, and does not become the owner", async (_, damage) => {
  const copy = await following();
  await commit(copy, file("a", "1"));
  damage();
  await copy.verify();
  expect(copy.state!.id).not.toBe("one");
  await expect(commit(copy, file("b", "2"))).rejects.toThrow("damaged");
  await expect(copy.own({ ...FOLLOWER, role: "owner" }, () => {})).rejects.toThrow("damaged");
});

test("a copy that has lost its journal is out of sync", async () => {
  const copy = await following();
  for (const text of ["1", "2"]) await commit(copy, file("a", text));
  rmSync(join(root, "meta/journal"));
  const again = opened();
  expect([await again.position(), again.state!.id === "one"]).toEqual([undefined, false]);
});

test("files that were there before are set aside, also across a restart", async () => {
  mkdirSync(join(folder, "uploads"), { recursive: true });
  for (const name of ["changed", "same", "uploads/removed"]) writeFileSync(join(folder, name), "old");
  await following("");
  const copy = await following();
  await commit(copy, [...file("changed", "new"), { kind: "remove", path: "uploads" }]);
  await commit(copy, file("same", "later"));
  expect(readdirSync(copy.setAside[0]!, { recursive: true }).sort()).toEqual(["changed", "uploads", "uploads/removed"]);
  expect([read(copy.setAside[0]!, "changed"), read(folder, "changed")]).toEqual(["old", "new"]);
});

test.skipIf(process.platform !== "linux").each([[false, 0], [true, 1]])(
  "a crashed owner sets files aside only for an unreplicated write, not for excluded files and caches (%p)",
  async (hasWritten, count) => {
    exclude = ["*.log"];
    const takeOver = async (files: Record<string, string>): Promise<string> => {
      for (const path of [folder, join(root, "meta")]) rmSync(path, { recursive: true, force: true });
      const copy = await following();
      await commit(copy, [...file("a", "old"), ...file("earlier.log", Object.keys(files).join())]);
      const { capture, checksum } = await copy.own({ ...FOLLOWER, role: "owner" }, () => {});
      capture[Symbol.dispose]();
      for (const [path, text] of Object.entries(files)) await Bun.write(join(folder, path), text);
      return checksum;
    };
    const ofNextOwner = await takeOver({});
    await takeOver({ "a.log": "x", ".cache/b": "x", a: hasWritten ? "unreplicated" : "old" });
    // A node that has just started does not know the service's settings.
    exclude = [];
    const copy = await following(ofNextOwner);
    await commit(copy, file("a", "new"));
    expect(copy.setAside).toHaveLength(count);
  },
);

test.skipIf(process.platform !== "linux")(
  "a former owner does not take a follower's excluded files for its own",
  async () => {
    exclude = ["*.log"];
    const copy = await following();
    await commit(copy, [...file("a", "1"), ...file("run.log", "there"), { kind: "folder", path: "__pycache__" }]);
    await commit(copy, file("__pycache__/app.pyc", "there"));
    (await copy.own({ ...FOLLOWER, role: "owner" }, () => {})).capture[Symbol.dispose]();
    for (const path of ["run.log", "__pycache__/app.pyc"]) writeFileSync(join(folder, path), "here.");
    await copy.release(table);
    await copy.follow({ ...FOLLOWER, epoch: 2 }, undefined);
    await copy.verify();
    expect(copy.state!.id).toBe("one");
    expect([readdirSync(join(root, "meta/excluded")), read(root, "meta/excluded/run.log")]).toEqual([
      ["run.log"],
      "here.",
    ]);
  },
);

test.skipIf(process.platform !== "linux")("excluded files of another disk do not fill the home's", async () => {
  const files = [{ kind: "file", path: "film", size: 2 ** 52 } as TableEntry];
  await expect(setAsideExcluded("/proc", files, ["film"], root)).rejects.toThrow("Move or delete them");
  await setAsideExcluded(root, files, ["film"], root);
});

test("a folder with excluded files can become a copy for the first time", async () => {
  exclude = ["*.log"];
  await Bun.write(join(folder, "run.log"), "earlier");
  await following("");
  expect(read(root, "meta/excluded/run.log")).toBe("earlier");
});

test.each(["../outside", "/outside", "a/../../outside", ""])("the path %j is refused", async (path) => {
  await expect(commit(await following(), file(path, "x"))).rejects.toThrow("wrong kind or path");
  expect(readdirSync(root).sort()).toEqual(["data", "meta"]);
});

test("a discarded follower leaves nothing", async () => {
  const copy = await following();
  await commit(copy, file("a", "1"));
  if (process.platform === "linux") await commit(copy, file("not UTF-8: \udce9", "1"));
  await copy.discard(false);
  expect([readdirSync(folder), readdirSync(join(root, "meta")), opened().state]).toEqual([[], [], undefined]);
});

test("a former owner whose folder was replaced does not pass it for its copy", async () => {
  const copy = opened();
  await copy.save({ ...FOLLOWER, role: "released" });
  rmSync(folder, { recursive: true });
  copy.detach();
  expect(opened().state).toBeUndefined();
});

test("read-only files and folders of a former owner can be changed", async () => {
  mkdirSync(join(folder, "objects/deep"), { recursive: true });
  for (const name of ["objects/a", "objects/deep/b"]) writeFileSync(join(folder, name), "old", { mode: 0o444 });
  for (const name of ["objects/deep", "objects"]) chmodSync(join(folder, name), 0o555);
  await commit(await following(), [...file("objects/a", "new"), { kind: "remove", path: "objects/deep" }]);
  expect([readdirSync(join(folder, "objects")), read(folder, "objects/a")]).toEqual([["a"], "new"]);
});

test("a change of one hard link leaves the other as it is", async () => {
  mkdirSync(folder);
  writeFileSync(join(folder, "a"), "old");
  linkSync(join(folder, "a"), join(folder, "b"));
  await commit(await following(), file("a", "new"));
  expect([read(folder, "a"), read(folder, "b")]).toEqual(["new", "old"]);
});

test("a verification does not wait for a turn of the event loop after each batch or file", async () => {
  const copy = await following();
  for (let batch = 0; batch < 20; batch++) await commit(copy, file(`note-${batch}`, "text"));
  using _clock = spyOn(performance, "now").mockReturnValue(0);
  using turns = spyOn(globalThis, "setImmediate");
  const restarted = opened();
  expect(await restarted.position()).toMatchObject({ counter: 20 });
  await restarted.verify();
  expect(turns).toHaveBeenCalledTimes(0);
});

test.each(
  [
    ["owner", "a further write", "follows", true],
    ["owner", "a further write", "is given up", true],
    ["owner", "no record of the takeover", "follows", true],
    ["owner", "the same files", "follows", false],
    ["follower", "a further write", "follows", true],
    ["follower", "fewer writes", "follows", false],
    ["follower", "no record of the takeover", "follows", false],
  ] as const,
)("whether a former %s with %s keeps its whole history when it %s", async (role, has, then, isKept) => {
  const copy = await following();
  await commit(copy, [...file("a", "1"), { kind: "folder", path: "empty" }, { kind: "link", path: "b", target: "a" }]);
  const from = { ...(await copy.position())!, history: 1, ...has === "fewer writes" && { counter: 9, checksum: "0" } };
  if (has !== "no record of the takeover") takeovers = [{ history: 1001, from }];
  if (has === "a further write") await commit(copy, file("c", "answered"));
  if (role === "owner") await copy.save({ ...FOLLOWER, role });
  await (then === "follows" ? copy.follow({ ...FOLLOWER, history: 1001, epoch: 1001 }, "") : copy.discard(true));
  const kept = await Promise.all(copy.setAside.filter(isFork).map((path) => scanFolder(path)));
  expect(kept.map(({ checksum }) => checksum)).toEqual(isKept ? [table.checksum] : []);
});

test.each([
  [1001, 0],
  [2001, 1],
])(
  "a follower that was behind the takeover of history 1001 and follows %d sets %d folders aside",
  async (history, count) => {
    const copy = await following();
    await commit(copy, file("a", "1"));
    takeovers = [{ history: 1001, from: { ...(await copy.position())!, history: 1, counter: 9, checksum: "0" } }];
    await copy.follow({ ...FOLLOWER, history, epoch: history }, "0");
    await commit(copy, [{ kind: "remove", path: "a" }]);
    expect(copy.setAside).toHaveLength(count);
  },
);

test("a follower keeps its whole history on request", async () => {
  const copy = await following();
  await commit(copy, file("a", "answered"));
  await copy.keepHistory();
  await commit(copy, file("a", "older"));
  expect(copy.setAside.filter(isFork).map((path) => read(path, "a"))).toEqual(["answered"]);
});

test("a former owner keeps its whole history, and no tail, if its successor has lost answered writes", async () => {
  const copy = await following();
  await commit(copy, [...file("a", "answered"), ...file("b", "unchanged")]);
  await copy.save({ ...FOLLOWER, role: "owner" });
  table = await copy.follow({ ...FOLLOWER, id: "two", epoch: 2 }, "of an image", "proven");
  await commit(copy, file("a", "older"));
  expect(copy.setAside.map((path) => [isFork(path), read(path, "a"), read(path, "b")]))
    .toEqual([[true, "answered", "unchanged"]]);
});

test("a follower that may have lost writes keeps the overwritten files beyond later failovers", async () => {
  const copy = await following();
  await commit(copy, file("a", "answered"));
  table = await copy.follow({ ...FOLLOWER, epoch: 2 }, "of an image", "possible");
  await commit(copy, file("a", "older"));
  await copy.save({ ...FOLLOWER, epoch: 3, role: "owner" });
  table = await copy.follow({ ...FOLLOWER, id: "two", epoch: 4 }, "of a successor");
  await commit(copy, file("a", "newest"));
  expect(copy.setAside.map((path) => [isTail(path), read(path, "a")])).toEqual([[false, "answered"], [true, "older"]]);
});

test.each([1, 1001])("a former owner that fails to follow history %d keeps its own only once", async (history) => {
  const copy = await following();
  await commit(copy, file("a", "answered"));
  await copy.save({ ...FOLLOWER, role: "owner" });
  const follow = (): Promise<FileTable> => copy.follow({ ...FOLLOWER, id: "two", history, epoch: 1001 }, "", "proven");
  {
    using _sync = spyOn(FormerOwner.prototype, "makeDurable").mockRejectedValue(new Error("no sync"));
    await expect(follow()).rejects.toThrow("no sync");
  }
  await follow();
  expect(copy.setAside.map((path) => [isFork(path), read(path, "a")])).toEqual([[true, "answered"]]);
});

test("the longest log of sent positions survives a restart, and a damaged one is empty", async () => {
  const { sent } = await following();
  const spans = Array(SPANS_MAX).fill({ epoch: 2 ** 52, first: 2 ** 52, last: Number.MAX_SAFE_INTEGER });
  await sent.update(() => spans);
  expect(opened().sent.spans).toEqual(spans);
  writeFileSync(sent.path, readFileSync(sent.path).fill(1, 100, 101));
  expect(opened().sent.spans).toEqual([]);
});

test("setting files aside does not wait for one that has become a pipe", async () => {
  const copy = await following();
  await commit(copy, [...file("a", "1"), ...file("b", "2")]);
  rmSync(join(folder, "a"));
  expect(Bun.spawnSync(["mkfifo", join(folder, "a")]).success).toBe(true);
  await expect(copy.discard(true)).rejects.toThrow("no longer a file");
  await copy.discard(true);
  expect(read(copy.setAside.at(-1)!, "b")).toBe("2");
});

test("a follower is not detached in the middle of a batch, but before the next operation", async () => {
  const copy = await following();
  const begun = Promise.withResolvers<void>();
  const resumed = Promise.withResolvers<void>();
  using _slowDisk = spyOn(FolderWriter.prototype, "apply").mockImplementation(() => (begun.resolve(), resumed.promise));
  const batch = commit(copy, file("a", "late"));
  await begun.promise;
  expect(() => copy.detach()).toThrow("still in use");
  const queued = copy.position();
  resumed.resolve();
  await copy.operation;
  copy.detach();
  await Promise.all([batch, queued]);
  expect(opened().state).toBeUndefined();
});

test.if(process.platform === "linux")(
  "a closed follower no longer watches its folder, and keeps its state",
  async () => {
    const openPaths = (): string[] =>
      readdirSync("/proc/self/fd").map((fd) => orElse(() => readlinkSync(`/proc/self/fd/${fd}`), ""))
        .filter((path) => path.startsWith(root));
    const copy = await following();
    await commit(copy, file("a", "1"));
    await copy.verify(true);
    expect(openPaths()).toContain(folder);
    await copy.close();
    expect(openPaths()).toEqual([]);
    expect((await opened().position())?.checksum).toBe(table.checksum);
  },
);
