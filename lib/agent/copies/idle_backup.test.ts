/** The clocks stand 5 ms before a full second, so that all aligned timers fire after that time, again and again. */
import { Database } from "bun:sqlite";
import { afterEach, expect, type Mock, spyOn, test as anyTest } from "bun:test";
import { closeSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Notifier, SECOND } from "../../base/mod.ts";
import { eachAtTime, eachInHome, eachOnSteadyClock } from "../../base/testing/mod.ts";
import { Backup, type BackupPlace, Repository } from "../../data/backup/mod.ts";
import { type Capture, openCapture, REST_REVIEW_MS } from "../../data/capture/mod.ts";
import * as eventsModule from "../../events/mod.ts";
import { eventsFolder } from "../../host/home/mod.ts";
import { map } from "../../host/sys/memory/mmap.ts";
import { BACKUP_KEY_SECRET, defaultDataSettings } from "../../package/mod.ts";
import { NO_SECRETS, OwnedBackup } from "./backups.ts";
import { EventsBackup } from "./events_backup.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const wall = eachAtTime(Date.UTC(2026, 0));
const steady = eachOnSteadyClock();
let root: string, folder: string, opened: AsyncDisposableStack;
let tick: Mock<Backup["tick"]>;
afterEach(() => opened.disposeAsync());
eachInHome((made) => {
  root = made;
  folder = join(made, "data");
  opened = new AsyncDisposableStack();
  tick = opened.use(spyOn(Backup.prototype, "tick"));
  for (const name of ["data", "meta"]) mkdirSync(join(root, name));
  steady.nowMs = Math.ceil(steady.nowMs / SECOND) * SECOND + SECOND - 5;
});

/** Lets one second pass on the clocks, and a few real timers fire. The jobs that they start take no time. */
async function passSecond(): Promise<void> {
  wall.nowMs += SECOND;
  steady.nowMs += SECOND;
  await new Promise((resolve) => setTimeout(resolve, 10));
  await Promise.all(tick.mock.results.map(({ value }) => value));
}

async function passUntil(holds: () => unknown): Promise<void> {
  while (!holds()) await passSecond();
}

async function secondsUntil(holds: () => unknown): Promise<number> {
  const fromMs = wall.nowMs;
  await passUntil(holds);
  return (wall.nowMs - fromMs) / SECOND;
}

/** Lets time pass until no backup ticks any more. */
async function passUntilIdle(): Promise<void> {
  for (let quietSeconds = 0; quietSeconds < 3;) {
    tick.mockClear();
    await passSecond();
    quietSeconds = tick.mock.calls.length === 0 ? quietSeconds + 1 : 0;
  }
}

function capture(): Capture {
  return opened.use(openCapture(folder, { exclude: () => [], pids: () => [process.pid], onChange: () => {} }));
}

function clusterPlace(id: string): BackupPlace {
  const place = join(root, id);
  mkdirSync(place, { recursive: true });
  const open = async (): Promise<Repository> => {
    const { storage, key } = await Repository.open(place, { [BACKUP_KEY_SECRET]: "the key of these tests" });
    // Like the cluster's storage, this one is no `FolderStorage`, whose place would be checked more often.
    const plain = Object.fromEntries(
      (["put", "get", "has", "list", "remove"] as const).map((name) => [name, storage[name].bind(storage)]),
    );
    return new Repository(place, plain as unknown as typeof storage, key, "service");
  };
  return { place, id, open };
}

function newBackup(capture: Capture): OwnedBackup {
  const place = clusterPlace("place");
  const owned = {
    ...{ service: "shop", dataId: "shop", epoch: 1, folder, capture, metaFolder: join(root, "meta") },
    ended: new AbortController().signal,
    settings: defaultDataSettings,
    mayPrune: () => true,
    clusterPlace: () => place,
  };
  const backup = new OwnedBackup(owned, () => ({}), NO_SECRETS, () => {});
  opened.defer(() => backup.end().then(() => backup.lastUpload));
  return backup;
}

/** Returns a backup in the cluster's place that has stopped ticking. */
async function idleBackup(capture: Capture): Promise<OwnedBackup> {
  const backup = newBackup(capture);
  await backup.flushed();
  await passUntil(() => capture.rest);
  await passUntilIdle();
  return backup;
}

test("the backup of a resting folder stays complete without ticks, and a later write leaves no gap", async () => {
  writeFileSync(join(folder, "old"), "1");
  const backup = await idleBackup(capture());
  const laterMs = wall.nowMs + 15 * SECOND;
  await passUntil(() => backup.status!.completeAt!.getTime() >= laterMs);
  expect([tick.mock.calls.length, backup.status!.problem]).toEqual([0, null]);

  using write = spyOn(Repository.prototype, "write");
  const writtenMs = ++wall.nowMs;
  writeFileSync(join(folder, "new"), "2");
  await passUntil(() => backup.status!.completeAt!.getTime() > writtenMs);
  expect(write.mock.calls.map(([name]) => name.split("/").at(-1))).toEqual([expect.stringMatching(/^0-\d+$/)]);
});

test("a folder does not rest while its program could map a file", async () => {
  const path = join(folder, "table");
  writeFileSync(path, "1");
  const tracked = capture();
  await idleBackup(tracked);
  const ended = new Notifier();
  tracked.rest!.notifyAtEnd(ended);
  const fd = openSync(path, "r+");
  await ended.after(0);
  for (let seconds = 0; seconds < 12; seconds++) await passSecond();
  expect(tracked.rest).toBeUndefined();
  closeSync(fd);
  await passUntil(() => tracked.rest);
});

test("a rest outlasts its reviews, until one finds that an open database has been mapped", async () => {
  const path = join(folder, "notes.db");
  using database = new Database(path);
  database.run("CREATE TABLE notes (text)");
  const file = opened.adopt(openSync(path, "r+"), closeSync);
  const tracked = capture();
  await idleBackup(tracked);
  const { rest } = tracked;
  async function passReview(): Promise<void> {
    steady.nowMs += REST_REVIEW_MS;
    for (let seconds = 0; seconds < 8; seconds++) await passSecond();
  }
  await passReview();
  expect(tracked.rest).toBe(rest);

  opened.defer(map(file, 4096).detach);
  await passReview();
  expect(tracked.rest).toBeUndefined();
});

test("a rest ends when its folder is replaced, and vouches for no later time", async () => {
  const tracked = capture();
  await passUntil(() => tracked.rest);
  const rest = tracked.rest!;
  renameSync(folder, join(root, "away"));
  const untilMs = wall.nowMs + 10 * SECOND;
  await passUntil(() => tracked.rest === undefined && wall.nowMs > untilMs);
  expect(rest.untilMs).toBeLessThan(untilMs);
});

test("the backup of a folder that rests already begins at once", async () => {
  const tracked = capture();
  await passUntil(() => tracked.rest);
  using open = spyOn(Repository, "open");
  newBackup(tracked);
  expect(await secondsUntil(() => open.mock.calls.length > 0)).toBeLessThan(5);
});

test("an idle backup begins anew at once when a command has found its place empty", async () => {
  const backup = await idleBackup(capture());
  rmSync(join(root, "place"), { recursive: true });
  mkdirSync(join(root, "place"));
  await backup.checkPlace();
  expect(backup.status!.problem).toContain("found empty");
  expect(await secondsUntil(() => tick.mock.calls.length > 0)).toBeLessThan(5);
});

test("the idle backup of a node's events follows the cluster's to another place, and is not complete before", async () => {
  mkdirSync(eventsFolder(), { recursive: true });
  writeFileSync(join(eventsFolder(), "events.db"), "1");
  using _snapshot = spyOn(eventsModule, "snapshotEvents").mockImplementation((_source, copy) => {
    writeFileSync(copy, "1");
    return Promise.resolve({ hasEvents: true, mayLackCommit: false });
  });
  let place = clusterPlace("first");
  const places = () => ({ isOn: true, ofEvents: () => place });
  const events = new EventsBackup(Object({ cluster: { name: "attic" }, fleet: () => ({}), places, log() {} }));
  opened.defer(() => events.end().then(() => events.close()));
  await passUntil(() => events.review()[0]!.completeAt);
  await passUntilIdle();

  place = clusterPlace("second");
  expect(events.review()[0]!.completeAt).toBeNull();
  await passUntil(() => events.review()[0]!.completeAt);
});
