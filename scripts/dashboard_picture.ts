/** Writes the dashboard's picture for the README: a real shop on three nodes, whose bank goes down. Takes four minutes. */
import { join } from "node:path";
import { SECOND } from "../lib/base/mod.ts";
import { DESK, Tab } from "../test/gateway/clients/browser.ts";
import { SmallShop } from "../test/gateway/demo_shop_cluster.ts";
import { TestGateway } from "../test/gateway/test_gateway.ts";

/** The graphs need a past. */
const WELL_MS = 170 * SECOND;
const FAILING_MS = 25 * SECOND;
const PIXELS_PER_POINT = 1.5;

await using shop = await SmallShop.open();
const gateway = await TestGateway.start(shop.cluster.node("pi-attic"));
await Bun.sleep(WELL_MS);
shop.failPayments();
try {
  using tab = await Tab.open(gateway.url);
  await tab.show(DESK, PIXELS_PER_POINT);
  await Bun.sleep(FAILING_MS);
  await tab.shows("h1", /1 problem$/);
  await Bun.write(join(import.meta.dir, "../docs/operating/monitoring/dashboard.png"), await tab.picture());
} finally {
  Bun.WebView.closeAll();
}
