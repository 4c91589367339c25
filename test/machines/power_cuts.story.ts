/** Twenty power cuts of a machine with SQLite and PostgreSQL, at seeded moments. Two copies of the machine share them. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { HOUR } from "../../lib/base/mod.ts";
import { until } from "../harness/mod.ts";
import { CELL, DebianGuest, GUEST_MS_MAX, lacksGuest } from "./fixtures/debian_guest.ts";
import { Ledger, POSTGRES, SQLITE, TABLE } from "./fixtures/ledger.ts";
import { deployPostgres } from "./fixtures/postgres.ts";
import { confirmRow, cutInside } from "./fixtures/power_cut.ts";

const CUTS = 5;
const ROWS_OF_A_ROUND = 60;
const WITH_KEY = "CELL_BACKUP_KEY='a key of the tests, long enough'";
const NOW = "date -u +%FT%T.%3NZ";

setDefaultTimeout(2 * HOUR);

function expectWhole(ledgers: readonly Ledger[]): Promise<unknown> {
  return Promise.all(ledgers.map((ledger) => ledger.expectWhole()));
}

async function cutWrites(vps: DebianGuest, written: readonly Ledger[]): Promise<void> {
  const run = (cut: AbortSignal): Promise<unknown> => {
    const wanted = written.map(({ confirmed }) => confirmed.length + ROWS_OF_A_ROUND);
    const hasAll = (): boolean => written.every(({ confirmed }, index) => confirmed.length >= wanted[index]!);
    return until(() => cut.aborted || hasAll(), "the rows", GUEST_MS_MAX);
  };
  await cutInside(vps, CUTS, () => ({ kind: "writes", written, pauseMs: 0, run, check: () => expectWhole(written) }));
}

async function cutDeploys(vps: DebianGuest, written: readonly Ledger[]): Promise<void> {
  await cutInside(vps, CUTS, (round) => {
    const { service, write } = written[round % 2]!.engine;
    write(vps, round + 1);
    const run = (): Promise<unknown> => vps.cell("deploy", `./${service}`, ...vps.remote);
    return { kind: `a deploy of ${service}`, written, run, check: () => expectWhole(written) };
  });
}

/** After each cut, the same command has to complete the backup. */
async function cutBackups(vps: DebianGuest, written: readonly Ledger[]): Promise<void> {
  await cutInside(vps, CUTS, async (round) => {
    await vps.shell(`install -d -o cell /srv/backup-${round}; sync /srv`);
    const run = async (): Promise<void> => {
      expect(await vps.shell(`${WITH_KEY} ${CELL} backup --to /srv/backup-${round}`)).toContain("is complete up to");
    };
    const check = async (wasCut: boolean): Promise<void> => {
      await expectWhole(written);
      if (wasCut) await run();
    };
    return { kind: "a backup", written, run, check };
  });
}

/** A restore leaves all of the present rows, or exactly those of the backup. */
async function cutRestores(vps: DebianGuest, ledgers: readonly Ledger[]): Promise<void> {
  const saved = ledgers.map(({ confirmed }) => [...confirmed]);
  const at = await untilBackedUp(vps);
  await cutInside(vps, CUTS, async (round) => {
    const [ledger, other] = [ledgers[round % 2]!, ledgers[1 - round % 2]!];
    const { service } = ledger.engine;
    await confirmRow(ledger);
    const run = (): Promise<unknown> => vps.shell(`${CELL} data restore ${service} --at ${at} --yes`);
    const check = async (wasCut: boolean): Promise<void> => {
      const [found] = await Promise.all([ledger.read(), other.expectWhole()]);
      expect([saved[round % 2], ...wasCut ? [ledger.confirmed] : []]).toContainEqual(found);
      ledger.confirmed = found;
    };
    return { kind: `a restore of ${service}`, written: [other], run, check };
  });
}

/** Waits until the backup has all rows, and returns that time by the guest's clock. */
async function untilBackedUp(vps: DebianGuest): Promise<string> {
  const now = (await vps.until(NOW)).trim();
  for (const { service } of [SQLITE, POSTGRES]) {
    const completeAt = async (): Promise<string> =>
      JSON.parse(await vps.until(`sleep 5; ${CELL} data ${service} --json`)).backup?.completeAt ?? "";
    await until(async () => await completeAt() > now, `the backup of ${service}`, GUEST_MS_MAX);
  }
  return (await vps.until(NOW)).trim();
}

describe.skipIf(lacksGuest())("on Debian 13", () => {
  let original: DebianGuest;
  beforeAll(async () => void (original = await DebianGuest.boot()));
  afterAll(() => original[Symbol.asyncDispose]());

  test("after cell setup, cell exec opens psql in an image", async () => {
    await original.cell("setup", "root@vps");
    SQLITE.write(original, 0);
    await original.cell("deploy", "./notes", ...original.remote);
    const shrink = [
      "UPDATE pg_database SET datistemplate = false",
      "DROP DATABASE template0",
      "DROP DATABASE template1",
    ];
    expect(await deployPostgres(original, ...shrink, "CREATE EXTENSION amcheck", TABLE, "SELECT 6 * 7")).toBe("42");
    // The block tests the disk itself: it is written, but not flushed.
    await original.shell(`systemctl stop cell-nucleus; head -c 4096 /dev/zero >block; sync
      yes | dd of=block bs=4096 count=1 iflag=fullblock oflag=direct conv=notrunc; grep -c y block`);
    await original.cutPower();
  });

  // The restores use the last backup that a cut has interrupted.
  test.concurrent.each([
    ["writes and deploys", cutWrites, cutDeploys],
    ["backups and restores", cutBackups, cutRestores],
  ])("power cuts inside %s lose no answered row", async (_, first, second) => {
    await using vps = await original.clone();
    expect(await vps.shell("tr -d '\\0' <block"), "the block that was not flushed").toBe("");
    using notes = new Ledger(vps, SQLITE);
    using db = new Ledger(vps, POSTGRES);
    await first(vps, [notes, db]);
    await second(vps, [notes, db]);
  });
});
