import { expect } from "bun:test";
import { until, untilAnswered } from "../harness/mod.ts";
import { untilRun } from "../workflows/runs_fixture.ts";
import { PATIENCE_MS } from "../year/year_stage.ts";
import { DATABASE } from "./shop_project.ts";
import { ShopSite } from "./shop_site.ts";
import type { WholeStage } from "./whole_stage.ts";

const PREVIEW = "--stage pr-1";
/** The teammate starts these in the preview, which shows that its runs and events work, and reach the provider. */
const TRIALS = { run: "trial-order", event: "trial-renewal" };

/** The teammate deploys the shop, and makes its table. */
export async function deployShop(stage: WholeStage): Promise<void> {
  const shop = new ShopSite(stage);
  await stage.teammate("deploy .");
  await stage.teammate(`db shell < ${stage.laptop.write("table.sql", "CREATE TABLE orders (id text PRIMARY KEY);")}`);
  expect(await untilAnswered(() => shop.get("/"), "the shop's page", PATIENCE_MS)).toStartWith("winter");
  await shop.write();
}

/** The teammate deploys a preview while production's run, event and schedule each wait for the provider's answer. */
export async function deployPreview(stage: WholeStage): Promise<void> {
  const { provider } = stage;
  const shop = new ShopSite(stage);
  const holds = ["open-order", "open-renewal", "dues"].map((id) => provider.hold(id));
  await shop.write("open-order");
  await stage.teammate("call orders renew open-renewal");
  await stage.teammate("events run orders.dues");
  for (const hold of holds) await hold.reached();

  await stage.teammate(`deploy . ${PREVIEW} --data-from production`);
  expect(await shop.storedKeys(PREVIEW)).toContain("open-order");
  await stage.teammate(`call orders order ${TRIALS.run} ${PREVIEW}`);
  await stage.teammate(`call orders renew ${TRIALS.event} ${PREVIEW}`);
  await until(
    () => Object.values(TRIALS).every((id) => provider.chargesOf(id).length > 0),
    "the preview's own charges",
  );
  const { runs } = JSON.parse((await stage.teammate(`runs orders --json ${PREVIEW}`)).stdout);
  expect(runs).toMatchObject([{ key: TRIALS.run }]);

  for (const hold of holds) hold.release();
  await untilDone(stage, "open-order");
  expectNoChargeByPreview(stage);
  await stage.year.untilRedundant(["orders", DATABASE]);
}

/** Checks that the preview has charged for nothing but the teammate's trials. */
export function expectNoChargeByPreview({ provider }: WholeStage): void {
  const charged = provider.charges.filter(({ stage }) => stage !== "").map(({ id }) => id);
  expect(new Set(charged)).toEqual(new Set(Object.values(TRIALS)));
}

/** Waits until the run of an order in production is done. */
export async function untilDone({ year }: WholeStage, id: string): Promise<void> {
  await untilRun((args) => year.laptop.run(`cell ${args.join(" ")} --remote root@vps`), id, "done");
}
