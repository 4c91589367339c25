import { expect, test } from "bun:test";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MIB } from "../../base/mod.ts";
import { eachInFolder, rejection, thrownBy } from "../../base/testing/mod.ts";
import { type Base, foundingState, type SnapshotPiece } from "../../raft/mod.ts";
import { Random } from "../../base/sim/mod.ts";
import { FolderDisk } from "./folder_disk.ts";
import { type OpenedStore, RaftLogStore, type StoreOptions } from "./raft_log_store.ts";
import { SimulatedDisk } from "./testing/simulated_disk.ts";
import { commands, NOTHING } from "./testing/sample_writes.ts";

let folder: string;
eachInFolder((path) => folder = join(path, "member"));

const CONFIGURATION = { voters: ["a"], outgoing: [], learners: [], learnersNext: [], joining: [], autoLeave: false };

function open(options: StoreOptions = {}, path = folder): Promise<OpenedStore> {
  return RaftLogStore.open(FolderDisk.open(path), options);
}

function baseAt(index: number): Base {
  return { index, term: 1, configuration: CONFIGURATION };
}

async function* machineOf(bytes: number, fill: number): AsyncGenerator<Uint8Array> {
  for (let left = bytes; left > 0; left -= 100_000) yield new Uint8Array(Math.min(left, 100_000)).fill(fill);
}

test("a new folder is closed to others, and holds what its group was founded with", async () => {
  const founding = foundingState(["a", "b", "c"]);
  const first = await open({ founding });
  expect(first.stored).toEqual(founding);
  await first.store.close();
  expect(statSync(folder).mode & 0o777).toBe(0o700);
  const again = await open({ founding: foundingState(["x"]) });
  expect(again.stored).toEqual(founding);
  await again.store.close();
});

test("a second process is refused while one works with the folder", async () => {
  const { store } = await open();
  expect(thrownBy(() => FolderDisk.open(folder)).message).toContain("another process");
  await store.close();
  await (await open()).store.close();
});

test("a write that is larger than a group arrives whole", async () => {
  const { store } = await open();
  const write = commands(1, 40, 100_000);
  await store.write(write);
  await store.close();
  const { store: again, stored } = await open();
  expect(stored.entries).toEqual([...write.entries]);
  expect(stored.ballot).toEqual({ term: 1, votedFor: "a" });
  await again.close();
});

test("the log before a checkpoint goes, and so does the last checkpoint", async () => {
  const { store } = await open({ fileBytes: 64 * 1_024 });
  for (let first = 1; first <= 5_000; first += 500) {
    await store.write(commands(first, first + 499));
    await store.saveCheckpoint(first + 499, machineOf(10, first % 256));
    await store.write({ ...NOTHING, base: baseAt(first + 499) });
  }
  await store.close();
  const names = readdirSync(folder);
  expect(names.filter((name) => name.endsWith(".checkpoint"))).toHaveLength(1);
  expect(names.filter((name) => name.endsWith(".log"))).toHaveLength(1);
  const { store: again, stored } = await open();
  expect({ ...stored, ballot: undefined }).toEqual({
    ballot: undefined,
    base: baseAt(5_000),
    entries: [],
    appliedIndex: 5_000,
    partialSnapshot: undefined,
  });
  await again.close();
});

test("a snapshot reaches another member in pieces, through restarts and newer checkpoints", async () => {
  const { store: sender } = await open();
  await sender.write(commands(1, 10));
  await sender.saveCheckpoint(5, machineOf(3.5 * MIB, 5));
  const other = join(folder, "..", "other");
  let receiver = await open({}, other);
  let piece: SnapshotPiece | undefined;
  for (let offset = 0; piece?.isLast !== true; offset += piece!.data.length) {
    piece = await sender.readPiece({ for: "b", id: piece?.id, indexMin: 0, offset });
    const { id, index, data, isLast } = piece!;
    expect(index).toBe(5);
    await receiver.store.write({ ...NOTHING, chunks: [{ snapshot: { id, ...baseAt(index) }, offset, data, isLast }] });
    await receiver.store.close();
    receiver = await open({}, other);
    expect(receiver.stored.partialSnapshot).toEqual(isLast ? undefined : { id, offset: offset + data.length });
    await sender.saveCheckpoint(6 + offset / MIB, machineOf(10, 0));
  }
  expect(receiver.stored).toMatchObject({ base: baseAt(5), entries: [], appliedIndex: 5 });
  const machine = Buffer.concat(await Array.fromAsync(receiver.store.readCheckpoint()));
  expect(machine.equals(Buffer.alloc(3.5 * MIB, 5))).toBe(true);
  // The log has moved on, so that snapshot is of no use any more.
  await sender.write({ ...NOTHING, base: baseAt(6) });
  expect(await sender.readPiece({ for: "b", id: piece.id, indexMin: 0, offset: 0 })).toBeUndefined();
  await sender.close();
  await receiver.store.close();
});

test("a write that a crash has cut short is cut off, and that is said", async () => {
  const { store } = await open();
  await store.write(commands(1, 3));
  await store.close();
  const log = join(folder, "0000000001.log");
  const bytes = readFileSync(log);
  const end = bytes.findLastIndex((byte, at) => byte !== 0 && at < 4_096) + 100;
  bytes.write("clg1 and no more", end);
  writeFileSync(log, bytes);
  const { store: again, stored, notice } = await open();
  expect(stored.entries).toHaveLength(3);
  expect(notice).toContain(log);
  await again.close();
  const { store: third, notice: nothing } = await open();
  expect(nothing).toBeUndefined();
  await third.close();
});

test("damage in the log is reported with its place, and changes nothing", async () => {
  const { store } = await open();
  await store.write(commands(1, 3));
  await store.write(commands(4, 6));
  await store.close();
  const log = join(folder, "0000000001.log");
  const bytes = readFileSync(log);
  bytes[bytes.lastIndexOf("clg1", 4_000) + 50]! ^= 1;
  writeFileSync(log, bytes);
  const error = await rejection(open());
  expect(error).toMatchObject({ code: "DATA_LOSS" });
  expect(error.message).toMatch(
    /0000000001\.log: the log is damaged at byte \d+, after entry 3\. Nothing was changed\.$/,
  );
  expect(readFileSync(log).equals(bytes)).toBe(true);
});

test("a damaged checkpoint is reported, and never read as data", async () => {
  const { store } = await open();
  await store.write(commands(1, 3));
  await store.saveCheckpoint(3, machineOf(1_000, 3));
  const name = readdirSync(folder).find((one) => one.endsWith(".checkpoint"))!;
  const bytes = readFileSync(join(folder, name));
  bytes[500]! ^= 1;
  writeFileSync(join(folder, name), bytes);
  expect(await rejection(Array.fromAsync(store.readCheckpoint()))).toMatchObject({ code: "DATA_LOSS" });
  await store.close();
});

test("files of a newer version are refused", async () => {
  await (await open()).store.close();
  const log = join(folder, "0000000001.log");
  writeFileSync(log, readFileSync(log).toString("latin1").replace("clg1", "clg2"), "latin1");
  expect((await rejection(open())).message).toContain("Use a newer one");
});

test("clients' writes end before the disk is full", async () => {
  const disk = new SimulatedDisk(new Random(1));
  disk.runByItself();
  disk.capacityBytes = 66 * MIB;
  const { store } = await RaftLogStore.open(disk, {});
  store.assertHeadroom();
  await store.write(commands(1, 20, 200_000));
  const error = thrownBy(() => store.assertHeadroom());
  expect(error).toMatchObject({ code: "RESOURCE_EXHAUSTED", retryable: true });
  expect(error.message).toMatch(/\d+ MiB are free, and 64 MiB are kept free/);
  await store.write(NOTHING);
  disk.capacityBytes = 100 * MIB;
  // This one makes the store check its free space again.
  thrownBy(() => store.assertHeadroom());
  await store.write(NOTHING);
  store.assertHeadroom();
  await store.close();
});

test("on a nearly full disk the log takes only the room that it needs", async () => {
  const disk = new SimulatedDisk(new Random(1));
  disk.runByItself();
  await (await RaftLogStore.open(disk, {})).store.close();
  disk.capacityBytes = MIB / 2;
  const { store } = await RaftLogStore.open(disk, {});
  await store.write(commands(1, 10, 2_000));
  expect(await disk.freeBytes()).toBeGreaterThan(MIB / 2 - 50_000);
  await store.close();
});

test("a checkpoint that does not fit leaves the last one, and the store goes on", async () => {
  const disk = new SimulatedDisk(new Random(1));
  disk.runByItself();
  const { store } = await RaftLogStore.open(disk, {});
  await store.write(commands(1, 10));
  await store.saveCheckpoint(3, machineOf(10, 3));
  disk.capacityBytes = 3 * MIB;
  expect(await rejection(store.saveCheckpoint(5, machineOf(3 * MIB, 5)))).toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  expect(store.checkpointIndex).toBe(3);
  await store.write(commands(11, 12));
  await store.close();
});

test("a sync that fails ends the store: nothing is tried again", async () => {
  const disk = new SimulatedDisk(new Random(1));
  disk.runByItself();
  const { store } = await RaftLogStore.open(disk, {});
  disk.badSyncs = 1;
  const writes = [store.write(commands(1, 1)), store.write(commands(2, 2))];
  for (const error of await Promise.all(writes.map(rejection))) expect(error).toMatchObject({ code: "UNAVAILABLE" });
  disk.badSyncs = 0;
  expect((await rejection(store.write(commands(3, 3)))).message).toContain("was not synced");
  expect((await rejection(store.saveCheckpoint(1, machineOf(10, 1)))).message).toContain("was not synced");
  await store.close();
});

test("a killed process leaves everything that it has reported", async () => {
  for (let round = 0; round < 3; round++) {
    const child = Bun.spawn([process.execPath, join(import.meta.dir, "testing/log_writer_process.ts"), folder], {
      stdout: "pipe",
    });
    let text = "";
    for await (const chunk of child.stdout.pipeThrough(new TextDecoderStream())) {
      text += chunk;
      if (text.split("\n").length > 200) child.kill("SIGKILL");
    }
    await child.exited;
    const reported = Number(text.slice(0, text.lastIndexOf("\n")).split("\n").at(-1));
    const { store, stored } = await open();
    expect(stored.entries.length).toBeGreaterThanOrEqual(reported);
    expect(stored.entries).toEqual([...commands(1, stored.entries.length).entries]);
    await store.close();
  }
});
