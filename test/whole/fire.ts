import { expect } from "bun:test";
import type { RestoreReport } from "../../cmd/restore/run_restore.ts";
import { ADDRESSES, until, untilAnswered } from "../harness/mod.ts";
import type { Client } from "../year/client.ts";
import { PATIENCE_MS } from "../year/year_stage.ts";
import { expectNoChargeByPreview, untilDone } from "./deploys.ts";
import type { Home } from "./home.ts";
import { answeredOrders } from "./power_cuts.ts";
import { DATABASE } from "./shop_project.ts";
import { ShopSite } from "./shop_site.ts";
import { addTeammate, TEAMMATE } from "./upgrade.ts";
import { NOTES_HOST, type WholeStage } from "./whole_stage.ts";

/** The provider has charged for this order, and the restored state does not know. */
const LAST_ORDER = "unconfirmed-order";

/** The times before the teammate's removal. */
export interface Fire {
  /** `cell status` has said that the backup has everything from before this time. */
  readonly completeAtMs: number;
  /** The time to restore. */
  readonly at: Date;
}

/** Removes the teammate's access, and then ends all machines for good. */
export async function removeTeammateAndBurn(stage: WholeStage): Promise<Fire> {
  const charge = stage.provider.hold(LAST_ORDER);
  await new ShopSite(stage).write(LAST_ORDER);
  await charge.reached();
  const completeAtMs = Date.now();
  await stage.untilBackedUp();
  const at = new Date();
  charge.release();
  await stage.owner(`access rm ${TEAMMATE}`);
  await expectLockedOut(stage);
  await stage.untilBackedUp();
  await Promise.all(stage.year.running.map((server) => server.cutPower()));
  return { completeAtMs, at };
}

/** Restores a new VPS, and types the commands that the restore prints for lost members. */
export async function restoreWithoutTeammate(
  stage: WholeStage,
  { backupKey }: Home,
  { at }: Fire,
): Promise<RestoreReport> {
  const { year } = stage;
  year.vps = await stage.install("vps", "vps");
  const { stdout, stderr } = await stage.ownerTypes(
    `env CELL_BACKUP_KEY=${backupKey} cell setup root@vps --restore ${year.backupFolder} --at ${at.toISOString()} --yes --json`,
  );
  expect(stderr).toMatch(new RegExp(`The access of ${TEAMMATE} would come back.* It is left out`));
  await expectLockedOut(stage);
  const report: RestoreReport = JSON.parse(stdout).restored;
  expect(report.uncovered).toEqual([]);
  const ifLost = report.left.find((step) => step.includes(" will never return: "))!.split(" will never return: ")[1]!;
  // Without a terminal, a takeover cannot ask.
  await stage.ownerTypes(`ssh root@vps '${ifLost.replaceAll("data takeover", "$& --yes")}'`);
  await expectLockedOut(stage);
  await addTeammate(stage);
  await stage.teammate("status");
  await stage.delegate();
  expect(await stage.shopAddresses()).toEqual([ADDRESSES.vps]);
  return report;
}

/** Checks the restored shop against the customers' answers and the provider's records. */
export async function expectOrders(
  stage: WholeStage,
  customers: Client,
  { note }: Home,
  { completeAtMs }: Fire,
  { services }: RestoreReport,
): Promise<void> {
  const { provider } = stage;
  const shop = new ShopSite(stage);
  const fresh = await untilAnswered(() => shop.write(), "an order after the restore", PATIENCE_MS);
  const dueOf = (service: string): string[] => {
    const namedMs = Date.parse(String(services.find(({ name }) => name === service)!.dataAt));
    return [...answeredOrders(customers, Math.max(namedMs, completeAtMs)), LAST_ORDER, fresh];
  };
  const stored = new Set(await shop.storedKeys());
  console.log(`${dueOf(DATABASE).length} orders are due, and PostgreSQL has ${stored.size}`);
  expect(dueOf(DATABASE).filter((id) => !stored.has(id))).toEqual([]);

  await untilDone(stage, LAST_ORDER);
  expect(provider.chargesOf(LAST_ORDER).length).toBeGreaterThan(1);
  const unpaid = (): string[] => dueOf("orders").filter((id) => provider.chargesOf(id).length === 0);
  await until(() => unpaid().length === 0, () => `the charges for ${unpaid()}`);
  expect(provider.chargedTwice()).toEqual([]);
  expectNoChargeByPreview(stage);

  expect(await shop.get("/")).toStartWith("spring");
  expect(await stage.curl(`https://${NOTES_HOST}/`)).toContain(note);
  await stage.untilBackedUp();
  await stage.year.cell("health --all");
}

async function expectLockedOut(stage: WholeStage): Promise<void> {
  const status = stage.startAsTeammate("status");
  expect(await status.exited()).not.toBe(0);
  expect(status.stderr).toContain("Permission denied");
}
