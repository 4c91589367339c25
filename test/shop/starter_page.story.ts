/** The page of `cell new --app`, which people copy. */
import { afterAll, beforeAll, expect, setDefaultTimeout } from "bun:test";
import { Tab, testInBrowser } from "../gateway/clients/browser.ts";
import { until } from "../harness/mod.ts";
import { type DevSession, Laptop } from "./laptop.ts";

setDefaultTimeout(120_000);

let laptop: Laptop;
let dev: DevSession;
beforeAll(async () => {
  laptop = new Laptop();
  expect((await laptop.cell(["new", "shop", "--app"])).exit).toBe(0);
  dev = await laptop.startDev();
});
afterAll(async () => {
  Bun.WebView.closeAll();
  await dev?.[Symbol.asyncDispose]();
  await laptop[Symbol.asyncDispose]();
});

const typed = (tab: Tab): Promise<string> => tab.view.evaluate('document.querySelector("input").value');

async function type(tab: Tab, text: string): Promise<void> {
  await tab.view.evaluate('document.querySelector("input").focus()');
  await tab.view.type(text);
}

/** Has the browser hold the saves back, as a slow network does. Returns the ids of those that it holds. */
async function holdSaves({ view }: Tab): Promise<string[]> {
  const held: string[] = [];
  view.addEventListener<{ requestId: string }>("Fetch.requestPaused", ({ data }) => void held.push(data.requestId));
  await view.cdp("Fetch.enable", { patterns: [{ urlPattern: "*/addNote" }] });
  return held;
}

testInBrowser("a double click stores a note once, and what is typed during the save stays", async () => {
  using tab = await Tab.open(dev.url);
  const held = await holdSaves(tab);
  await type(tab, "Buy milk");
  await tab.doubleClick("button");
  await type(tab, "Call Ada");
  await tab.view.cdp("Fetch.continueRequest", { requestId: await until(() => held[0], "the save") });
  await tab.shows("li", /Buy milk/);
  expect([held.length, await typed(tab)]).toEqual([1, "Call Ada"]);
});

testInBrowser("a note that could not be saved comes back, with the reason", async () => {
  using tab = await Tab.open(dev.url);
  await tab.shows("li", /Buy milk/);
  const held = await holdSaves(tab);
  await type(tab, "Pay rent");
  await tab.view.press("Enter");
  await tab.view.cdp("Fetch.failRequest", { requestId: await until(() => held[0], "the save"), errorReason: "Failed" });
  await tab.shows("[role=alert]");
  expect(await typed(tab)).toBe("Pay rent");
});

testInBrowser("a blank note is not stored, by the page or by a request", async () => {
  using tab = await Tab.open(dev.url);
  for (const text of ["   ", " Water the plants "]) {
    await type(tab, text);
    await tab.view.press("Enter");
  }
  await tab.shows("li", /plants/);
  expect(await tab.texts("li")).toEqual(["Water the plants", "Buy milk"]);
  const sending = `fetch("/api/addNote", { method: "POST", body: '["  "]' }).then(({ ok }) => ok)`;
  expect(await tab.view.evaluate<boolean>(sending)).toBe(false);
});
