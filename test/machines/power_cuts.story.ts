/**
 * Twenty power cuts of one machine with SQLite and PostgreSQL, at seeded moments. Each test goes on from the state that
 * the one before has left.
 */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { HOUR } from "../../lib/base/mod.ts";
import { until } from "../harness/mod.ts";
import { DebianGuest, GUEST_MS_MAX, lacksGuest } from "./fixtures/debian_guest.ts";
import { type Ledger, PostgresLedger, SqliteLedger } from "./fixtures/ledgers.ts";
import { cutInside, whileWriting } from "./fixtures/power_cut.ts";
import { Starter } from "./fixtures/starter.ts";

const CUTS = 5;
const WITH_KEY = "CELL_BACKUP_KEY='a key of the tests, long enough'";
const NOW = "date -u +%FT%T.%3NZ";

let vps: DebianGuest;
let ledgers: Ledger[];

setDefaultTimeout(1 * HOUR);

function expectWhole(): Promise<unknown> {
  return Promise.all(ledgers.map((ledger) => ledger.expectWhole()));
}

/** Waits until each ledger has `count` more confirmed rows, or `cut` aborts. */
function untilRows(written: readonly Ledger[], count: number, cut?: AbortSignal): Promise<unknown> {
  const wanted = new Map(written.map((ledger) => [ledger, ledger.confirmed.length + count]));
  const hasAll = (): boolean => written.every((ledger) => ledger.confirmed.length >= wanted.get(ledger)!);
  return until(() => cut?.aborted || hasAll(), "confirmed rows", GUEST_MS_MAX);
}

/** Waits until the backup has all rows. */
async function untilBackedUp(): Promise<void> {
  const now = (await vps.until(NOW)).trim();
  for (const { service } of ledgers) {
    const completeAt = async (): Promise<string> =>
      JSON.parse(await vps.until(`cell data ${service} --json`)).backup?.completeAt ?? "";
    await until(async () => await completeAt() > now, `the backup of ${service}`, GUEST_MS_MAX);
  }
}

describe.skipIf(lacksGuest())("a power cut", () => {
  beforeAll(async () => void (vps = await DebianGuest.boot()));
  afterAll(async () => {
    await using guest = vps;
    await guest.shell("journalctl -u cell-nucleus -n 60");
  });

  test("loses a write that has reached the disk, but was not flushed", async () => {
    await vps.shell("head -c 4096 /dev/zero >block; sync");
    await vps.shell("yes | dd of=block bs=4096 count=1 iflag=fullblock oflag=direct conv=notrunc; grep -c y block");
    await vps.cutPower();
    await vps.switchOn();
    expect(await vps.shell("tr -d '\\0' <block")).toBe("");
  });

  test("inside writes loses no answered row", async () => {
    ledgers = [await SqliteLedger.deploy(vps, await Starter.launch(vps, "shop")), await PostgresLedger.deploy(vps)];
    const run = (cut: AbortSignal): Promise<unknown> => untilRows(ledgers, 20, cut);
    const work = { kind: "writes", written: ledgers, run, check: expectWhole };
    await cutInside(vps, CUTS, () => work);
    for (const { confirmed } of ledgers) expect(confirmed.length).toBeGreaterThan(20);
  });

  test("inside a deploy leaves a release that serves all rows", async () => {
    await cutInside(vps, CUTS, (round) => {
      const ledger = ledgers[round % 2]!;
      const run = (): Promise<unknown> => vps.cell("deploy", ledger.change(round + 1), ...vps.remote);
      return { kind: `a deploy of ${ledger.service}`, written: ledgers, run, check: expectWhole };
    });
  });

  test("inside the first backup to a place is made up for by the same command", async () => {
    await cutInside(vps, CUTS, async (round) => {
      await vps.shell(`install -d -o cell /srv/backup-${round}; sync /srv`);
      const run = async (): Promise<void> => {
        await vps.shell(`${WITH_KEY} cell backup --to /srv/backup-${round}`);
        await untilBackedUp();
      };
      const check = async (wasCut: boolean): Promise<void> => {
        await expectWhole();
        if (wasCut) await run();
      };
      return { kind: "a backup", written: ledgers, run, check };
    });
  });

  // The backup is the last one that a cut has interrupted.
  test("inside a restore leaves all of the present rows, or exactly those of the backup", async () => {
    await untilBackedUp();
    const at = (await vps.until(NOW)).trim();
    const saved = ledgers.map(({ confirmed }) => [...confirmed]);
    await cutInside(vps, CUTS, async (round) => {
      const [ledger, other] = [ledgers[round % 2]!, ledgers[1 - round % 2]!];
      await whileWriting([ledger], () => untilRows([ledger], 2));
      const run = (): Promise<unknown> => vps.shell(`cell data restore ${ledger.service} --at ${at} --yes`);
      const check = async (wasCut: boolean): Promise<void> => {
        const found = await ledger.read();
        expect([saved[round % 2], ...wasCut ? [ledger.confirmed] : []]).toContainEqual(found);
        ledger.confirmed = found;
        await other.expectWhole();
      };
      return { kind: `a restore of ${ledger.service}`, written: [other], run, check };
    });
  });
});
