import { afterEach, expect, test as anyTest } from "bun:test";
import { randomBytes } from "node:crypto";
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { CellError, DAY, HOUR, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import { eachAtTime, eachInFolder, eachOnSteadyClock, inLongRun, rejection } from "../../base/testing/mod.ts";
import { openCapture } from "../capture/mod.ts";
import type { FileTable } from "../changes/mod.ts";
import { BackupKey } from "./backup_key.ts";
import { Backup, describeState, foreignSecrets, readBackup, readSecrets, replayFrames, Repository } from "./mod.ts";
import { MemoryStorage } from "./testing/memory_storage.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const KEY = await BackupKey.derive("the key of these tests");
const wall = eachAtTime(Date.UTC(2026, 0));
const steady = eachOnSteadyClock();
const away = () => Promise.reject(new Error("away"));
let root: string, storage: MemoryStorage, repository: Repository, opened: DisposableStack;
afterEach(() => opened.dispose());
eachInFolder((folder) => {
  root = folder;
  storage = new MemoryStorage();
  opened = new DisposableStack();
  repository = new Repository("memory", storage, KEY);
});

function pass(ms: number): void {
  wall.nowMs += ms;
  steady.nowMs += ms;
}

function owner({ node = "ann", dataId = "shop", epoch = 1, key = KEY } = {}) {
  const folder = join(root, node);
  mkdirSync(folder, { recursive: true });
  const capture = opened.use(openCapture(folder, { exclude: () => [], onChange: () => {} }));
  const unprotected: string[] = [];
  const source = {
    dataId,
    epoch,
    capture: {
      reader: (table: FileTable) =>
        Object.defineProperty(capture.reader(table), "lacking", {
          get: () => unprotected.map((path) => ({ path, reason: "it is open" })),
          set: () => {},
        }),
    },
    ended: new AbortController().signal,
    keepMs: () => 3 * DAY,
    mayPrune: () => true,
    secrets: () => Promise.resolve(new Map<string, string>()),
  };
  const backup = opened.use(new Backup(new Repository("memory", storage, key), source));
  const write = async (word: string | Buffer, then: "flush" | "tick" = "flush"): Promise<number> => {
    pass(SECOND);
    writeFileSync(join(folder, "word"), word);
    await backup[then]();
    return wall.nowMs;
  };
  const live = async (ms: number): Promise<void> => {
    for (const step of [ms, SECOND, SECOND]) await (pass(step), backup.tick());
  };
  return { folder, source, backup, write, live, unprotected };
}

async function restored(atMs?: number, name = "word"): Promise<string> {
  const folder = mkdtempSync(join(root, "restored-"));
  await replayFrames(readBackup(repository, atMs), folder);
  return readFileSync(join(folder, name), "latin1");
}

test("every second comes back, at most 10 s later, and nothing is written at rest", async () => {
  const { backup, write, live } = owner();
  const times = [] as number[];
  for (let second = 0; second < 14; second++) {
    times.push(await write(`secret ${second}`, "tick"));
    expect(await restored(backup.completeAtMs)).toBe(`secret ${times.indexOf(backup.completeAtMs!)}`);
    expect(wall.nowMs - backup.completeAtMs!).toBeLessThan(7 * SECOND);
  }
  await live(5 * SECOND);
  for (const [second, timeMs] of times.entries()) expect(await restored(timeMs + 999)).toBe(`secret ${second}`);
  expect((await rejection(restored(times[0]! - 1))).message).toContain("reaches back only to 2026-01-01T00:00:01");
  for (const { bytes } of storage.objects.values()) expect(Buffer.from(bytes).includes("secret")).toBe(false);
  storage.putBytes = 0;
  await live(100 * DAY);
  expect([storage.putBytes, backup.problem, await restored()]).toEqual([0, undefined, "secret 13"]);
  expect(wall.nowMs - backup.verifiedAtMs!).toBeLessThan(MINUTE);
});

inLongRun("an interrupted snapshot, and the next owner's, upload only what is missing", async () => {
  const { folder, backup, write } = owner();
  writeFileSync(join(folder, "large"), randomBytes(8 * MIB));
  storage.beforePut = (name) => name.startsWith("generations") && away();
  await write("one");
  expect(backup.problem).toBe("fails: away");
  storage.beforePut = () => {};
  await write("two");
  appendFileSync(join(folder, "large"), "more");
  await owner({ epoch: 2 }).write("three");
  expect(storage.putBytes).toBeLessThan(13 * MIB);
  expect(await restored(undefined, "large") === readFileSync(join(folder, "large"), "latin1")).toBe(true);
});

test("the seconds of an outage are stored after it", async () => {
  const { backup, write, live } = owner();
  const before = await write("one");
  storage.beforePut = away;
  const times = [await write("two"), await write("three")];
  expect([backup.problem, backup.completeAtMs]).toEqual(["fails: away", before]);
  storage.beforePut = () => {};
  await live(MINUTE);
  expect([backup.problem, await restored(times[0]), await restored(times[1])]).toEqual([undefined, "two", "three"]);
});

test("a batch that is stored in part does not count", async () => {
  const { backup, write, live } = owner();
  const large = "x".repeat(7 * MIB);
  await write("one");
  storage.beforePut = () => storage.names("segments").length > 0 && away();
  await write(large);
  expect([storage.names("segments").length, await restored()]).toEqual([1, "one"]);
  storage.beforePut = () => {};
  await live(MINUTE);
  expect([backup.problem, await restored() === large]).toEqual([undefined, true]);
});

test("a former owner that goes on writing buries nothing", async () => {
  const former = owner();
  const next = owner({ node: "bob", epoch: 2 });
  await Promise.all([former.write("one"), next.write("two")]);
  await next.write("three");
  await former.write("stale");
  for (const one of [former, next]) await one.live(HOUR);
  expect([await restored(), next.backup.problem]).toEqual(["three", undefined]);
  expect(former.backup.problem).toContain("a later owner");
});

test("other data, or another key, changes nothing until a restore adopts the backup", async () => {
  const time = await owner().write("one");
  const before = new Map(storage.objects);
  const other = owner({ node: "bob", dataId: "new" });
  const wrong = owner({ key: await BackupKey.derive("wrong") });
  for (const one of [other, wrong]) await one.live(100 * DAY);
  expect(other.backup.problem).toContain("other data");
  expect(wrong.backup.problem).toContain("another key");
  expect(storage.objects).toEqual(before);
  expect(await repository.adopt({ dataId: "new", epoch: 1 })).toBe(true);
  await other.write("two");
  expect([other.backup.problem, await restored(), await restored(time)]).toEqual([undefined, "two", "one"]);
});

for (const harm of ["damaged", "missing", "swapped"]) {
  for (const kind of ["generations", "chunks", "segments"]) {
    test(`a ${harm} object of ${kind} fails a restore, which names a time that works, and the owner repairs it`, async () => {
      await owner().write("zero");
      const { backup, write, live } = owner({ epoch: 2 });
      for (const word of ["one", "two", "three", "four"]) await write(word);
      const name = storage.names(kind).at(kind === "segments" ? 1 : -1)!;
      if (harm === "missing") storage.objects.delete(name);
      else if (harm === "damaged") storage.objects.get(name)!.bytes[30]! ^= 1;
      else storage.objects.set(name, storage.objects.get(storage.names(kind)[0]!)!);
      const { code, message } = await rejection(restored());
      expect(code).toBe("DATA_LOSS");
      expect(await restored(Date.parse(message.split("--at ")[1]!))).toBe(kind === "segments" ? "two" : "zero");
      await live(MINUTE);
      expect(backup.problem).toContain("did not open");
      expect(await restored()).toBe("four");
    });
  }
}

test("the owner notices that the last segment is missing", async () => {
  const { write, live } = owner();
  for (const word of ["one", "two"]) await write(word);
  storage.objects.delete(storage.names("segments")[0]!);
  await live(MINUTE);
  expect(await restored()).toBe("two");
});

inLongRun("pruning keeps backup_keep and shared chunks, also when the clock jumps", async () => {
  const { folder, backup, write, live } = owner();
  const times = [] as number[];
  writeFileSync(join(folder, "large"), Buffer.alloc(2.5 * MIB));
  for (let day = 0; day < 9; day++) {
    times.push(await write(`day ${day}`));
    await live(DAY + HOUR);
  }
  expect((await rejection(restored(times[1]))).code).toBe("NOT_FOUND");
  const snapshots = await Promise.all((await repository.generations()).map((one) => repository.snapshot(one)));
  expect(new Set(storage.names("chunks"))).toEqual(new Set(snapshots.flatMap(({ chunks }) => chunks)));
  for (const jumpMs of [5000 * DAY, -15000 * DAY]) {
    wall.nowMs += jumpMs;
    await write(`after ${jumpMs}`);
    await live(DAY);
    expect([backup.problem, await restored(), await restored(times[7])]).toEqual([
      undefined,
      `after ${jumpMs}`,
      "day 7",
    ]);
  }
});

test("a service whose backup was adopted is not told to restore it", async () => {
  const first = owner();
  await first.write("one");
  await repository.adopt({ dataId: "new", epoch: 1 });
  await owner({ node: "bob", dataId: "new" }).write("two");
  await first.live(HOUR);
  expect(first.backup.problem).toContain("Another service has adopted it. Name another place");
});

test("a clock that was ahead for a while does not hide the states after it", async () => {
  const { write, live } = owner();
  await write("one");
  for (const stepMs of [HOUR, -HOUR]) {
    wall.nowMs += stepMs;
    await write(`after ${stepMs}`);
    await live(MINUTE);
  }
  expect(await restored(await write("soon") + 2 * HOUR)).toBe("soon");
  await live(2 * HOUR);
  expect(await restored(await write("two"))).toBe("two");
});

test("an owner that boots with an old time does not hide the states before it", async () => {
  const { write, live } = owner();
  await write("one");
  await live(2 * HOUR);
  const timeMs = await write("two");
  await write("dropped");
  wall.nowMs -= HOUR;
  await owner({ epoch: 2 }).write("three");
  expect([await restored(timeMs), await restored(timeMs + HOUR)]).toEqual(["two", "three"]);
});

test.each([["the same", 1], ["the next", 2]])(
  "a lower backup_keep frees a full place under %s owner",
  async (_, epoch) => {
    const first = owner();
    for (const word of ["one", "two", "three", "four"]) {
      await first.write(word);
      await first.live(DAY + HOUR);
    }
    const objectsMax = storage.objects.size;
    storage.beforePut = () => storage.objects.size >= objectsMax && Promise.reject(new Error("full"));
    const { backup, source, write, live } = epoch === 1 ? first : owner({ epoch });
    await write("five");
    await live(MINUTE);
    expect(backup.problem).toBe("fails: full");
    source.keepMs = () => HOUR;
    for (let minute = 0; minute < 2; minute++) await live(MINUTE);
    expect([backup.problem, await restored()]).toEqual([undefined, "five"]);
  },
);

test("an expired state stays while a command may read it", async () => {
  const timeMs = await owner().write("one");
  await owner({ epoch: 2 }).write("two");
  pass(10 * DAY);
  const { source, live } = owner({ epoch: 3 });
  source.mayPrune = () => false;
  for (let minute = 0; minute < 2; minute++) await live(MINUTE);
  expect(await restored(timeMs)).toBe("one");
  source.mayPrune = () => true;
  await live(MINUTE);
  await expect(restored(timeMs)).rejects.toThrow("reaches back only");
});

test("each state records the files that it lacks, and the backup is not complete meanwhile", async () => {
  const { backup, write, live, unprotected } = owner();
  const lackingAt = async (atMs?: number) => (await describeState(repository, atMs)).lacking?.paths;
  const completeMs = await write("one");
  unprotected.push("table");
  await live(MINUTE);
  await live(MINUTE);
  expect([backup.completeAtMs, backup.lacking?.paths, await lackingAt()]).toEqual([completeMs, ["table"], ["table"]]);
  const lackingMs = await write("two");
  unprotected.pop();
  storage.beforePut = (name) => !name.includes("lacking") && away();
  await write("three");
  expect([await restored(), await lackingAt()]).toEqual(["two", ["table"]]);
  storage.beforePut = () => {};
  expect(await write("four")).toBe(backup.completeAtMs!);
  expect([await lackingAt(completeMs), await lackingAt(lackingMs), await lackingAt()]).toEqual([[], ["table"], []]);
  storage.objects.get(storage.names("segments").findLast((name) => name.includes("lacking"))!)!.bytes[30]! ^= 1;
  expect([await restored(), await lackingAt()]).toEqual(["four", undefined]);
});

test("snapshots that lack files do not replace the last complete one", async () => {
  const completeMs = await owner().write("one");
  for (const epoch of [2, 3, 4]) {
    pass(10 * DAY);
    const { write, live, unprotected } = owner({ epoch });
    unprotected.push(...Array.from({ length: 101 }, (_, index) => `table ${index}`));
    await write(`epoch ${epoch}`);
    await live(MINUTE);
  }
  expect((await repository.generations()).map(({ epoch }) => epoch)).toEqual([1, 3, 4]);
  const { lacking } = await describeState(repository);
  expect([lacking?.count, lacking?.paths.length, await restored(completeMs)]).toEqual([101, 100, "one"]);
});

test.each([
  ["is lost with a write", "three", false, true],
  ["is lost at rest", "two", false, false],
  ["ends in order", "three", true, false],
])("whether the backup has a gap after an owner that %s", async (_, word, ends, hasGap) => {
  const { backup, write, live } = owner();
  await write("one");
  const fromMs = await write("two");
  await live(MINUTE);
  if (ends) await backup.recordEnd();
  const toMs = await owner({ epoch: 2 }).write(word);
  const states = await Promise.all([fromMs - 1, fromMs + 1, toMs].map((atMs) => describeState(repository, atMs)));
  const gap = hasGap ? { from: new Date(fromMs), to: new Date(toMs) } : null;
  expect(states.map((state) => state.gap)).toEqual([null, gap, null]);
});

test("owners download each object once, and then a daily share, which finds later damage", async () => {
  const downloads = (): string[] => storage.downloads.splice(0).filter((name) => /^(chunks|segments)/.test(name));
  const first = owner();
  await first.write("one");
  await first.live(MINUTE);
  for (const word of ["two", "three"]) await first.write(word);
  for (const epoch of [2, 3]) await owner({ epoch }).live(MINUTE);
  const { backup, live } = owner({ epoch: 4 });
  await live(MINUTE);
  expect(downloads().sort()).toEqual([...storage.names("chunks"), ...storage.names("segments")].sort());
  await live(DAY);
  expect(downloads()).toHaveLength(1);
  storage.objects.get(storage.names("chunks").at(-1)!)!.bytes[30]! ^= 1;
  await live(DAY);
  expect([backup.problem, await restored()]).toEqual([expect.stringContaining("did not open"), "three"]);
});

test("a snapshot that is newer than the verified one lets nothing expire", async () => {
  const timeMs = await owner().write("one");
  const { backup, source, write, live } = owner({ epoch: 2 });
  source.mayPrune = () => false;
  source.keepMs = () => HOUR;
  await write("two");
  await live(2 * HOUR);
  await write("three");
  await live(MINUTE);
  source.mayPrune = () => true;
  await live(MINUTE);
  expect([storage.names("generations").length, await restored(timeMs)]).toEqual([3, "one"]);
  await live(DAY);
  expect([storage.names("generations").length, backup.problem]).toEqual([2, undefined]);
});

test("a probe fails at a place that is taken or read-only", async () => {
  const { source, write } = owner();
  await write("one");
  await repository.probe(source);
  await expect(repository.probe({ dataId: "new", epoch: 1 })).rejects.toThrow("other data");
  storage.beforePut = away;
  await expect(repository.probe(source)).rejects.toThrow("away");
});

test("a backup has the newest generated secrets, and other data does not supersede them", async () => {
  const ann = owner();
  const bob = owner({ node: "bob", dataId: "other" });
  const secrets = (values: Record<string, string>) => () => Promise.resolve(new Map(Object.entries(values)));
  ann.source.secrets = secrets({ A: "1", B: "1" });
  await ann.write("one", "tick");
  ann.source.secrets = secrets({ A: "2" });
  await ann.live(SECOND);
  bob.source.secrets = secrets({ A: "3", B: "1" });
  await bob.write("two");
  expect(Object.fromEntries(await readSecrets(repository))).toEqual({ A: "2", B: "1" });
  expect(storage.names("secrets")).toHaveLength(2);
  expect(await foreignSecrets(repository, bob.source, await bob.source.secrets())).toEqual(["A"]);
  expect(await foreignSecrets(repository, ann.source, await bob.source.secrets())).toEqual([]);

  storage.beforePut = away;
  ann.source.secrets = secrets({ A: "4" });
  await ann.backup.flush();
  expect(ann.backup.problem).toBe("fails: away");
});

/** Returns an owner whose backup has a snapshot, and then so many changes that a resume point follows them. */
async function ownerOfMuch() {
  const first = owner();
  await first.write("one");
  writeFileSync(join(first.folder, "large"), randomBytes(5 * MIB));
  await first.write("two");
  return first;
}

function refuseSnapshots(): void {
  storage.beforePut = (name) => /^(chunks|generations)/.test(name) && away();
}

async function expectRestores(folder: string, atMs?: number): Promise<void> {
  const target = mkdtempSync(join(root, "restored-"));
  await replayFrames(readBackup(repository, atMs), target);
  const hashes = (top: string) =>
    readdirSync(top).sort().map((name) => [name, Bun.hash(readFileSync(join(top, name)))]);
  expect(hashes(target)).toEqual(hashes(folder));
}

test("each of several owners goes on at once, although none finishes its snapshot", async () => {
  const { folder } = await ownerOfMuch();
  refuseSnapshots();
  const times: number[] = [];
  for (const epoch of [2, 3, 4]) {
    const { backup, write } = owner({ epoch });
    storage.putBytes = 0;
    times.push(await write(`epoch ${epoch}`));
    expect([backup.completeAtMs, storage.putBytes < MIB / 8]).toEqual([times.at(-1), true]);
    writeFileSync(join(folder, `of ${epoch}`), randomBytes(4 * MIB));
    await write(`later in ${epoch}`);
    await expectRestores(folder);
  }
  expect(await Promise.all(times.map((timeMs) => restored(timeMs)))).toEqual(["epoch 2", "epoch 3", "epoch 4"]);
  expect(await describeState(repository)).toMatchObject({ gap: null, lacking: { count: 0 } });
});

test("after a failover, the writes that only the backup has are undone, also while their owner goes on", async () => {
  const former = await ownerOfMuch();
  cpSync(former.folder, join(root, "bob"), { recursive: true });
  writeFileSync(join(former.folder, "large"), randomBytes(6 * MIB));
  writeFileSync(join(former.folder, "unconfirmed"), "lost");
  const lostMs = await former.write("lost");
  const next = owner({ node: "bob", epoch: 2 });
  const bridgedMs = await next.write("three");
  expect((await describeState(repository, lostMs + 1)).gap).toEqual({
    from: new Date(lostMs),
    to: new Date(bridgedMs),
  });
  await former.write("stale");
  await expectRestores(next.folder);
  await next.live(MINUTE);
  expect([storage.names("generations").length, next.backup.problem]).toEqual([2, undefined]);
  for (const atMs of [undefined, bridgedMs, bridgedMs + 2 * SECOND]) await expectRestores(next.folder, atMs);
  expect(await restored(lostMs)).toBe("lost");
});

test("a new owner's snapshot reads only the differences, until a day has passed", async () => {
  writeFileSync(join(mkdirSync(join(root, "ann"), { recursive: true })!, "large"), randomBytes(5 * MIB));
  await owner().write("one");
  const addedBytes = async () =>
    (await repository.snapshot((await repository.generations()).at(-1)!)).basis!.addedBytes;
  const { folder, write, live } = owner({ epoch: 2 });
  rmSync(join(folder, "word"));
  writeFileSync(join(folder, "other"), "new");
  await live(MINUTE);
  expect(await addedBytes()).toBeWithin(1, 1000);
  await expectRestores(folder);
  await live(DAY);
  await write("two");
  await live(MINUTE);
  await live(DAY);
  expect([await addedBytes(), storage.names("tables").every((name) => name.startsWith("tables/3/"))]).toEqual([
    0,
    true,
  ]);
  await expectRestores(folder);
});

test.each([
  ["a damaged table", () => storage.names("tables").forEach((name) => storage.objects.get(name)!.bytes[30]! ^= 1)],
  ["no table", () => storage.names("tables").forEach((name) => storage.objects.delete(name))],
  ["a missing segment", () => storage.objects.delete(storage.names("segments")[0]!)],
  ["a clock that is behind", () => wall.nowMs -= HOUR],
])("with %s, a new owner begins with a snapshot", async (_, harm) => {
  const { folder } = await ownerOfMuch();
  harm();
  await owner({ epoch: 2 }).write("three");
  expect(storage.names("segments").filter((name) => name.includes("bridge"))).toEqual([]);
  await expectRestores(folder);
});

test("a stored batch has its resume point, and one whose last segment has not arrived is passed over", async () => {
  const { folder, write } = await ownerOfMuch();
  const points = () => storage.names("tables").filter((name) => name.includes("point"));
  storage.beforePut = (name) => name.startsWith("segments") && points().length > 2 && away();
  writeFileSync(join(folder, "more"), randomBytes(4.5 * MIB));
  await write("unstored");
  expect([points().length, await restored()]).toEqual([3, "two"]);
  refuseSnapshots();
  await owner({ epoch: 2 }).write("three");
  await expectRestores(folder);
});

test("a new owner's snapshot does not build on one that lacks a chunk", async () => {
  writeFileSync(join(mkdirSync(join(root, "ann"), { recursive: true })!, "large"), randomBytes(5 * MIB));
  await owner().write("one");
  storage.objects.delete(storage.names("chunks")[0]!);
  const { folder, backup } = owner({ epoch: 2 });
  await backup.tick();
  await expectRestores(folder);
});

test("neither other data nor a former owner begins a bridge", async () => {
  await ownerOfMuch();
  refuseSnapshots();
  await owner({ epoch: 3 }).write("three");
  await owner({ node: "bob", epoch: 2 }).write("stale");
  await owner({ node: "cid", dataId: "other", epoch: 4 }).write("other");
  expect(await restored()).toBe("three");
});

test.each(["start", "0-"])(
  "a bridge without its object %s fails a restore, which names a time that works",
  async (end) => {
    await ownerOfMuch();
    const { write } = owner({ epoch: 2 });
    for (const word of ["three", "four"]) await write(word);
    storage.objects.delete(storage.names("segments").find((name) => name.includes(`.${end}`))!);
    const { code, message } = await rejection(restored());
    expect([code, await restored(Date.parse(message.split("--at ")[1]!))]).toEqual([
      "DATA_LOSS",
      end === "start" ? "one" : "two",
    ]);
  },
);

test("the time of a batch that waits for slow uploads is a gap, and a quiet time is none", async () => {
  const { write, live } = owner();
  const quietMs = await write("one");
  await live(MINUTE);
  const fromMs = wall.nowMs;
  storage.beforePut = (name) => name.endsWith("part") && pass(MINUTE);
  const toMs = await write("x".repeat(3 * MIB));
  expect(await describeState(repository, quietMs + 30 * SECOND)).toMatchObject({ time: new Date(quietMs), gap: null });
  expect((await describeState(repository, toMs - 1)).gap).toEqual({ from: new Date(fromMs), to: new Date(toMs) });
});

test("after an outage in the middle of a batch, the backup goes on before its snapshot", async () => {
  const { folder, write } = await ownerOfMuch();
  storage.beforePut = away;
  await write("x".repeat(3 * MIB));
  refuseSnapshots();
  await write("three");
  await expectRestores(folder);
});

test("an idle backup is complete only up to the last time at which its place was there", async () => {
  const { backup, write, live } = owner();
  await write("one");
  await live(MINUTE);
  const list = storage.list;
  const vanishedMs = wall.nowMs;
  storage.list = async function* () {
    yield await Promise.reject(new CellError("FAILED_PRECONDITION", "the folder does not exist"));
  };
  await live(10 * SECOND);
  await backup.checkPlace();
  await live(10 * MINUTE);
  expect([backup.hasLostPlace, backup.completeAtMs! <= vanishedMs]).toEqual([true, true]);
  storage.list = list;
  await live(MINUTE);
  expect([backup.hasLostPlace, backup.problem, backup.completeAtMs]).toEqual([false, undefined, wall.nowMs]);
});

test("the writes since another cluster has taken the place do not count as backed up", async () => {
  const { backup, write } = owner();
  const ownMs = await write("one");
  await repository.adopt({ dataId: "new", epoch: 1 });
  await owner({ node: "bob", dataId: "new" }).write("drill");
  await write("two");
  await backup.checkPlace();
  expect([backup.hasLostPlace, backup.completeAtMs]).toEqual([true, ownMs]);
  expect(backup.problem).toContain("Another service has adopted it");
});

test("a backup whose place was emptied is complete up to no time, until it is written again", async () => {
  const { backup, write, live } = owner();
  await write("one");
  storage.objects.clear();
  await backup.checkPlace();
  expect(backup.completeAtMs).toBeUndefined();
  await live(MINUTE);
  expect([backup.problem, await restored()]).toEqual([expect.stringContaining("Earlier times may be lost"), "one"]);
});

test.each(["idle", "writing"])("a place that has gone back to an earlier state is written anew (%s)", async (kind) => {
  const { backup, write, live } = owner();
  await write("one");
  await live(MINUTE);
  const earlier = new Set(storage.objects.keys());
  await write("two");
  await live(MINUTE);
  for (const name of storage.objects.keys()) if (!earlier.has(name)) storage.objects.delete(name);
  if (kind === "writing") await write("three");
  await backup.checkPlace();
  expect([backup.completeAtMs, backup.problem]).toEqual([undefined, expect.stringContaining("changes are gone")]);
  await live(MINUTE);
  expect([backup.completeAtMs, await restored()]).toEqual([wall.nowMs, kind === "idle" ? "two" : "three"]);
});
