/** examples/shop and the application of `cell new --app`, on a developer's machine. */
import { afterAll, expect, test } from "bun:test";
import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { PHONE, Tab, testInBrowser } from "../gateway/clients/browser.ts";
import { buyNewest, fill, press, register, sellPoster } from "./customer.ts";
import { Laptop } from "./laptop.ts";
import { copyShop, EXAMPLE, lacksShopTools } from "./shop_copy.ts";

afterAll(() => Bun.WebView.closeAll());

test("the shop's lock file names no registry", () => {
  expect(readFileSync(join(EXAMPLE, "package-lock.json"), "utf8")).not.toContain('"resolved"');
});

test.skipIf(lacksShopTools())("the shop passes its test and its type checks", async () => {
  await using laptop = new Laptop();
  copyShop(laptop);
  expect(await laptop.ok("test --timeout 60s")).toContain("2 pass");
  await laptop.ok("check .");
  // An editor also checks the page, the migration and the test.
  const checked = await laptop.cell(["check", "-p", laptop.project], { command: [process.execPath] });
  expect(checked.exit, checked.stdout + checked.stderr).toBe(0);
});

test.skipIf(lacksShopTools())("the shop runs by cell dev", async () => {
  await using laptop = new Laptop({ CELL_HOME: ".cell/dev" });
  copyShop(laptop);
  copyFileSync(join(laptop.project, ".env.example"), join(laptop.project, ".env"));
  await using dev = await laptop.startDev();
  using tab = await Tab.open(dev.url, PHONE);
  await register(tab);
  await sellPoster(tab);
  await buyNewest(tab);
  await tab.shows("#sales li", /Poster€12.50/);
  await dev.printed("billed order 1");
  expect(tab.errors).toEqual([]);
  expect(await tab.view.evaluate<number>("document.documentElement.scrollWidth")).toBe(PHONE.width);

  await laptop.ok("stop pdf");
  await press(tab, "article:last-child button");
  await tab.shows("#orders li", /Reading lampPlaced/);
  await laptop.ok("restart pdf");
  await tab.shows("#orders li", /Reading lampReceipt/);
  await laptop.ok("events run billing.catchUp");
  await dev.printed("caught up on 0 orders");

  await press(tab, "#logout");
  await fill(tab, "#login", { name: "Ada", password: "wrong horse" });
  await press(tab, "#login button");
  await tab.shows("#notice", /password is wrong/);
  await press(tab, "article button");
  await tab.shows("#notice", /log in first/);
});

testInBrowser("a new application runs in a browser and passes its checks, without an install", async () => {
  await using laptop = new Laptop();
  expect((await laptop.cell(["new", "shop", "--app"])).stderr).toContain("Next:\n  cd shop\n  cell dev");
  expect(await laptop.cell(["new", "shop", "--app"])).toMatchObject({
    exit: 1,
    stderr: expect.stringContaining("exists already"),
  });
  {
    await using dev = await laptop.startDev();
    using tab = await Tab.open(dev.url);
    await fill(tab, "form", { text: "Buy milk" });
    await press(tab, "button");
    await tab.shows("li", /Buy milk/);
  }
  await laptop.ok("check .");
});
