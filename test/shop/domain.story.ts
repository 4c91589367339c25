/** examples/shop goes from a laptop to its domain, on a VPS and two boards. Each test goes on where the last one ended. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { IS_SOAK, lacksTools } from "../../lib/base/testing/mod.ts";
import { DESK, Tab } from "../gateway/clients/browser.ts";
import { ADDRESSES } from "../harness/mod.ts";
import { lacksSsh, SshServer } from "../harness/ssh_server.ts";
import { chromiumLauncher, trustRootInChromium } from "../https/fixtures/chromium.ts";
import { lacksPublicStage, PublicStage } from "../https/fixtures/public_stage.ts";
import { buyNewest, register, sellPoster } from "./customer.ts";
import { Laptop } from "./laptop.ts";
import { copyShop, lacksShopTools } from "./shop_copy.ts";

const HOST = "shop.example.com";
const STAGING_HOST = `staging.${HOST}`;

describe.skipIf(lacksPublicStage() || lacksShopTools() || lacksSsh() || lacksTools("certutil"))("the shop", () => {
  const cleanup = new AsyncDisposableStack();
  let stage: PublicStage, laptop: Laptop, browser: string;

  async function visit(host: string): Promise<Tab> {
    await stage.untilServed(host);
    return await Tab.open(`https://${host}/`, DESK, browser);
  }

  beforeAll(async () => {
    // A process has one browser, and that of an earlier file would be in the wrong network.
    Bun.WebView.closeAll();
    stage = cleanup.use(await PublicStage.start({ nodes: { vps: {}, ann: {}, bob: {} }, rttMs: 30 }));
    for (const host of [HOST, STAGING_HOST]) await stage.pebble.setAddresses(host, ADDRESSES.vps);
    await stage.makePublic("vps");
    await trustRootInChromium(stage);
    browser = chromiumLauncher(stage, "*.example.com");
    cleanup.defer(() => Bun.WebView.closeAll());
    laptop = cleanup.use(new Laptop(cleanup.use(SshServer.onStage(stage.home)).env));
    copyShop(laptop);
  });

  afterAll(() => cleanup.disposeAsync());

  test("is deployed by one command through ssh", async () => {
    await laptop.ok("secret set web SESSION_SECRET --new --remote vps", crypto.randomUUID());
    expect(await laptop.ok("deploy . --remote vps")).toContain(HOST);
  });

  test("sells over HTTPS, and a second tab sees the sale live", async () => {
    using watcher = await visit(HOST);
    using tab = await visit(HOST);
    await register(tab);
    await sellPoster(tab);
    await buyNewest(tab);
    await watcher.shows("#sales li", /Poster€12.50/);
    expect(await tab.view.cdp<object>("Network.getCookies")).toMatchObject({
      cookies: [{ secure: true, httpOnly: true }],
    });
  });

  test.if(IS_SOAK)("migrates its data in a second release, while a page stays open", async () => {
    using tab = await visit(HOST);
    const migration = Bun.file(`${laptop.project}/orders/migrate.ts`);
    await migration.write((await migration.text()).replace("\n];", '\n"UPDATE orders SET title = upper(title);"];'));
    await laptop.ok("deploy . --remote vps");
    await tab.shows("#sales li", /POSTER/);
  });

  test.if(IS_SOAK)("has a stage with customers and orders of its own", async () => {
    await laptop.ok("secret set web SESSION_SECRET --new --stage staging --remote vps", crypto.randomUUID());
    await laptop.ok("deploy . --stage staging --remote vps");
    using tab = await visit(STAGING_HOST);
    await register(tab);
    await buyNewest(tab);
    expect(await tab.texts("#orders span")).toEqual(["Stoneware mug"]);
    expect(await laptop.ok("call orders ordersOf Ada --remote vps")).not.toContain("mug");
  });
});
