import { describe, expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { appendFileSync, existsSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { DAY, HOUR, KIB, MIB, MINUTE, SECOND } from "../../base/mod.ts";
import { lacksTools } from "../../base/testing/mod.ts";
import { piecesOf } from "./archive_files.ts";
import { makeLogFiles } from "./copy_truncate.ts";
import { LogArchiver } from "./log_archiver.ts";
import { LogFile } from "./log_file.ts";
import { LOSS_NOTE } from "./log_line.ts";
import { archiveFolder, logGroups, logPaths, removeLogs } from "./log_paths.ts";
import { readLogs } from "./read_logs.ts";
import { LOG_BYTES_MAX, WAITING_BYTES_MAX } from "./rotation.ts";
import { collectPages, type LogSearch, searchLogs } from "./search_logs.ts";
import { archiveNow } from "./testing/archive_now.ts";
import { TemporaryHome } from "./testing/temporary_home.ts";

const FILLER = "x".repeat(10 * KIB);
/** This many lines make a log rotate once. */
const FILE_LINES = 410;

function print(log: LogFile, from: number, to: number): void {
  for (let number = from; number < to; number++) log.line("stdout", `${number} ${FILLER}`);
}

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, index) => from + index);
const numbers = async (service: string): Promise<number[]> =>
  (await readLogs(service)).map(({ text }) => parseInt(text));
const search = (more: Partial<LogSearch>) => collectPages(searchLogs({ logs: ["web"], limit: 100, ...more }));

/** Fills the archive of an instance with this many pieces. */
async function fill(instance: string, pieces: number): Promise<void> {
  const log = new LogFile(instance);
  for (let piece = 0; piece < pieces; piece++) {
    print(log, piece * FILE_LINES, (piece + 1) * FILE_LINES);
    await archiveNow();
  }
  log.close();
}

function age(path: string, ageMs: number): void {
  utimesSync(path, new Date(), new Date(Date.now() - ageMs));
}

function withDisk(sizeBytes: number, freeBytes: number) {
  return spyOn(fs, "statfsSync").mockReturnValue({ bsize: 1, blocks: sizeBytes, bavail: freeBytes } as never);
}

describe.each([{ staysInPlace: false }, { staysInPlace: true }])("a writer with %j", (options) => {
  test("loses and repeats no line, whenever the agent looks", async () => {
    using _home = new TemporaryHome();
    if (options.staysInPlace) makeLogFiles("web@1");
    const log = new LogFile("web@1", options);
    let count = 0;
    for (const burst of [100, 400, 1500, 20, 900, 1]) {
      print(log, count, count += burst);
      expect(await numbers("web")).toEqual(range(0, count));
      await archiveNow();
      expect(await numbers("web")).toEqual(range(0, count));
    }
    expect(piecesOf("web@1").length).toBeGreaterThan(4);
  });

  test("without an agent stays within its bound, and every search shows that lines are missing", async () => {
    using _home = new TemporaryHome();
    print(new LogFile("web@1", options), 0, 7100);
    for (const path of Object.values(logPaths("web@1"))) {
      expect(statSync(path).size).toBeLessThanOrEqual(WAITING_BYTES_MAX);
    }
    expect((await search({ grep: "absent" })).lines).toMatchObject([{ stream: "system", text: LOSS_NOTE }]);
  });
});

test("a writer does not wait for the agent on a disk that is nearly full", () => {
  using _home = new TemporaryHome();
  using _disk = withDisk(1000 * MIB, 20 * MIB);
  print(new LogFile("web@1"), 0, 4 * FILE_LINES);
  for (const path of Object.values(logPaths("web@1"))) expect(statSync(path).size).toBeLessThanOrEqual(LOG_BYTES_MAX);
});

test.skipIf(lacksTools("zstdcat"))("zstdcat prints the archive as the rotated files were", async () => {
  using _home = new TemporaryHome();
  const log = new LogFile("web@1");
  let rotated = "";
  for (let round = 0; round < 3; round++) {
    print(log, round * FILE_LINES, (round + 1) * FILE_LINES);
    rotated += readFileSync(logPaths("web@1").old, "utf8");
    await archiveNow();
  }
  const { stdout } = Bun.spawnSync(["sh", "-c", "zstdcat *.zst"], { cwd: archiveFolder("web@1") });
  expect(Bun.hash(stdout)).toBe(Bun.hash(rotated));
  for (const { path } of piecesOf("web@1")) {
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(statSync(path).size).toBeLessThan(LOG_BYTES_MAX / 10);
  }
});

test("what a child writes into an archived file is archived too, once its line is whole or settled", async () => {
  using _home = new TemporaryHome();
  await fill("web@1", 1);
  const { old } = logPaths("web@1");
  const late = async (): Promise<string[]> => (await search({ grep: "late" })).lines.map(({ text }) => text);
  appendFileSync(old, "late one\nlate t");
  age(old, -SECOND / 2);
  using clock = spyOn(Date, "now").mockReturnValue(Date.now());
  await archiveNow();
  clock.mockRestore();
  appendFileSync(old, "wo\nlate without an end");
  age(old, MINUTE);
  await archiveNow();
  writeFileSync(old, "");
  expect(await late()).toEqual(["late one", "late two", "late without an end"]);
});

test("the large file of a burst is emptied a minute after it was archived", async () => {
  using _home = new TemporaryHome();
  const log = new LogFile("web@1");
  print(log, 0, 1500);
  await archiveNow();
  log.checkSize();
  await archiveNow();
  expect(statSync(logPaths("web@1").old).size).toBeGreaterThan(2 * LOG_BYTES_MAX);
  using _clock = spyOn(Date, "now").mockReturnValue(Date.now() + 2 * MINUTE);
  await archiveNow();
  expect(statSync(logPaths("web@1").old).size).toBe(0);
  expect(await numbers("web")).toEqual(range(0, 1500));
});

test("pieces go after 14 days, and the answer says where the rest begins", async () => {
  using _home = new TemporaryHome();
  await fill("web@1", 4);
  const [first, second, third] = piecesOf("web@1");
  expect((await search({})).beginnings).toEqual([{ log: "web", time: new Date(first!.firstMs), isCut: false }]);
  for (const piece of [first!, second!]) age(piece.path, 15 * DAY);
  age(third!.path, 13 * DAY);
  await archiveNow();
  const kept = await numbers("web");
  expect(kept).toEqual(range(kept[0]!, 4 * FILE_LINES));
  expect(kept.length).toBeWithin(2 * FILE_LINES, 2.1 * FILE_LINES);
  expect((await search({})).beginnings).toEqual([{ log: "web", time: new Date(second!.lastMs), isCut: true }]);
  expect(piecesOf("web@1").map(({ path }) => statSync(path).size > 0)).toEqual([false, true, true]);
});

test("the instances of a noisy service share its part of a full archive, and a quiet service keeps its own", async () => {
  using _home = new TemporaryHome();
  await fill("quiet@1", 2);
  // This disk gives the archive room for six pieces.
  using _disk = withDisk(20 * 6 * 64 * KIB, 1000 * MIB);
  for (const instance of ["web@1", "web@2", "web@3"]) await fill(instance, 3);
  expect(await numbers("quiet")).toEqual(range(0, 2 * FILE_LINES));
  const stored = ["web@1", "web@2", "web@3"].flatMap(piecesOf).filter(({ isRemoved }) => !isRemoved);
  expect(stored.length).toBeWithin(3, 5);
  expect((await search({ logs: ["web", "quiet"] })).beginnings.map(({ log, isCut }) => [log, isCut]))
    .toEqual([["quiet", false], ["web", true]]);
});

test("an archive on a full disk keeps its size while new pieces replace old ones", async () => {
  using _home = new TemporaryHome();
  await fill("web@1", 6);
  using _disk = withDisk(1000 * MIB, 40 * MIB);
  using clock = spyOn(Date, "now");
  const archiver = new LogArchiver({ isDeployed: () => true, isLent: () => false, log() {} });
  const log = new LogFile("web@1");
  for (let round = 1; round <= 5; round++) {
    clock.mockReturnValue(new Date().getTime() + round * HOUR);
    await archiver.sweep();
    print(log, 0, FILE_LINES);
    await archiver.sweep();
  }
  expect(piecesOf("web@1").filter(({ isRemoved }) => !isRemoved).length).toBeWithin(5, 7);
});

test("a log goes with its service, or 14 days after the service has left the node", async () => {
  using _home = new TemporaryHome();
  for (const instance of ["removed@1", "moved@1", "recent@1", "idle@1"]) await fill(instance, 1);
  for (const instance of ["moved@1", "idle@1"]) age(logPaths(instance).current, 15 * DAY);
  removeLogs("removed");
  await archiveNow({ isDeployed: (service) => service === "idle" });
  expect(logGroups()).toEqual(["idle", "recent"]);
});

test("a lent service gets no archive", async () => {
  using _home = new TemporaryHome();
  print(new LogFile("web@1"), 0, FILE_LINES);
  await archiveNow({ isLent: () => true });
  expect(existsSync(archiveFolder("web@1"))).toBe(false);
});

test.each(["cut", "changed", "empty"])("a piece that is %s is named, and hides no other", async (damage) => {
  using _home = new TemporaryHome();
  await fill("web@1", 3);
  const { path } = piecesOf("web@1")[1]!;
  const bytes = readFileSync(path);
  if (damage === "changed") bytes[bytes.length - 1]! ^= 1;
  writeFileSync(path, bytes.subarray(0, { cut: 100, changed: bytes.length, empty: 0 }[damage]));
  const { lines } = await search({ grep: "00 x" });
  expect(lines.map(({ text }) => parseInt(text) || text))
    .toEqual([100, 200, 300, 400, expect.stringContaining(path), 900, 1000, 1100, 1200]);
});
