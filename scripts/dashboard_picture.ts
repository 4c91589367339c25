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
await Bun.sleep(WELL_MS / 2);
await shop.releaseStorefront("Show delivery dates in the cart");
await Bun.sleep(WELL_MS / 2);
shop.failPayments();
try {
  using tab = await Tab.open(gateway.url);
  await tab.show(DESK, PIXELS_PER_POINT);
  await Bun.sleep(FAILING_MS);
  await tab.shows("h1", /2 problems$/);
  const height = await tab.view.evaluate<number>('document.querySelector("#call").offsetTop');
  await Bun.write(join(import.meta.dir, "../docs/operating/monitoring/dashboard.png"), await tab.picture(height));
} finally {
  Bun.WebView.closeAll();
}
