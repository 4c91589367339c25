import { afterEach, expect, test as anyTest } from "bun:test";
import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../base/mod.ts";
import { eachAtTime, eachInFolder, eachOnSteadyClock } from "../../base/testing/mod.ts";
import { openCapture } from "../../data/capture/mod.ts";
import { BACKUP_KEY_SECRET, defaultDataSettings } from "../../package/mod.ts";
import { backupFindings } from "./backup_findings.ts";
import { OwnedBackup, stoppedBackupStatus } from "./backups.ts";

const test = anyTest.skipIf(process.platform !== "linux");
const wall = eachAtTime(Date.UTC(2026, 0));
const steady = eachOnSteadyClock();
let root: string, opened: AsyncDisposableStack;
afterEach(() => opened.disposeAsync());
eachInFolder((folder) => {
  root = folder;
  opened = new AsyncDisposableStack();
  for (const name of ["data", "meta", "place"]) mkdirSync(join(root, name));
});

function pass(ms: number): void {
  wall.nowMs += ms;
  steady.nowMs += ms;
}

async function owner(epoch: number): Promise<OwnedBackup> {
  const folder = join(root, "data");
  const owned = {
    service: "shop",
    dataId: "shop",
    epoch,
    folder,
    capture: opened.use(openCapture(folder, { exclude: () => [], onChange: () => {} })),
    ended: new AbortController().signal,
    settings: () => ({ ...defaultDataSettings(), backup: join(root, "place") }),
    mayPrune: () => true,
    metaFolder: join(root, "meta"),
    clusterPlace: () => undefined,
  };
  const variables = () => ({ [BACKUP_KEY_SECRET]: "the key of these tests" });
  const secrets = { current: () => Promise.resolve(new Map()), unreadable: [] };
  const backup = new OwnedBackup(owned, variables, secrets, () => {});
  opened.defer(() => backup.end().then(() => backup.lastUpload));
  await backup.flushed();
  return backup;
}

function codesOf({ status }: OwnedBackup): string[] {
  return backupFindings("shop", status).map(({ code }) => code);
}

test("the backup of an idle service is down as soon as its folder has vanished", async () => {
  const backup = await owner(1);
  // A check that began before the folder vanished would stand in for the one below.
  await backup.checkPlace();
  expect(codesOf(backup)).toEqual([]);
  renameSync(join(root, "place"), join(root, "away"));
  pass(2000);
  await backup.checkPlace();
  expect(codesOf(backup)).toEqual(["backup-down"]);
});

test("a failing backup is down after a minute, also across restarts, until it has caught up", async () => {
  // A file in the place of this folder fails each snapshot.
  const obstacle = join(root, "place/generations");
  writeFileSync(obstacle, "");
  expect(codesOf(await owner(1))).toEqual(["backup-failing"]);
  pass(0.6 * MINUTE);
  expect(codesOf(await owner(2))).toEqual(["backup-failing"]);
  pass(0.4 * MINUTE);
  const third = await owner(3);
  expect(codesOf(third)).toEqual(["backup-down"]);
  await opened.disposeAsync();
  opened = new AsyncDisposableStack();
  rmSync(obstacle);
  expect(codesOf(await owner(4))).toEqual([]);
  rmSync(obstacle, { recursive: true });
  writeFileSync(obstacle, "");
  expect(codesOf(await owner(5))).toEqual(["backup-failing"]);
});

test.each([true, false])(
  "a stopped owner's backup is a finding if its folder had vanished: %p",
  async (hasVanished) => {
    await owner(1);
    if (hasVanished) renameSync(join(root, "place"), join(root, "away"));
    pass(1000);
    writeFileSync(join(root, "data/last"), "write");
    await opened.disposeAsync();
    pass(5 * MINUTE);
    const status = stoppedBackupStatus("shop", join(root, "meta"), join(root, "place"), 1);
    expect(backupFindings("shop", status).map(({ code }) => code)).toEqual(hasVanished ? ["backup-down"] : []);
  },
);
