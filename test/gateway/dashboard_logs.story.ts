/** The dashboard's log card on two nodes. Each test goes on where the one before has ended. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import type { LogAnswer } from "../../lib/gateway/dashboard/overview_types.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { Tab, testInBrowser } from "./clients/browser.ts";
import { click, enter } from "./clients/controls.ts";
import { TestGateway } from "./test_gateway.ts";

setDefaultTimeout(180_000);

const LINES = 3000;
const SHOP = `import { charge } from "cell:bank";
export async function print(from: number, to: number): Promise<void> {
  for (let line = from; line <= to; line++) {
    console.log("order " + line);
    if (line % 20 === 0) await new Promise((done) => setTimeout(done, 2));
  }
}
export async function buy(card: string): Promise<void> { console.log("selling to " + card); await charge(card); }`;
const BANK = `import { CellError } from "cell";
console.log("vault is open");
export function charge(card: string): void {
  console.log("checking " + card);
  if (card === "stolen") throw new CellError("PERMISSION_DENIED", "the card is blocked");
}`;

let cluster: TestCluster;
let pi: ClusterNode;
let gateway: TestGateway;
beforeAll(async () => {
  cluster = await TestCluster.start({ pi: {}, vps: {} });
  pi = cluster.node("pi");
  await cluster.node("vps").deploy("bank", BANK, ["--keep", "1", "--where", "node=vps", "--replace-after", "never"]);
  await until(async () => (await pi.discover("bank")).length > 0, "bank to be known");
  await pi.deploy("shop", SHOP);
  await pi.ok(["call", "shop", "print", "1", String(LINES)]);
  await until(async () => (await pi.ok(["logs", "shop"])).stdout.includes(`order ${LINES}`), "the last line");
  gateway = await TestGateway.start(pi);
});
afterAll(async () => {
  Bun.WebView.closeAll();
  await cluster[Symbol.asyncDispose]();
});

const textsOf = (tab: Tab): Promise<string[]> => tab.texts("#log-lines .text");

testInBrowser("the filter finds a line that thousands of others have followed", async () => {
  using tab = await Tab.open(gateway.url);
  await enter(tab, { "#log-match": "PI order 17 -0 -2 -3 -4 -5 -6 -8 -9 -77 -117 -171 -717" });
  await tab.shows("#log-lines .line:only-child .text", /^order 17$/);
  await enter(tab, { "#log-match": "order 17 -pi" });
  await tab.shows("#log-lines .empty", /^No line matches/);
});

testInBrowser("older lines are loaded on request, each once and none left out, and the place is held", async () => {
  using tab = await Tab.open(`${gateway.url}/#/shop`);
  await tab.shows("#log-older", /^Load/);
  const orders = async () => (await textsOf(tab)).filter((text) => text.startsWith("order "));
  // New lines push the oldest out, and these have to come back too.
  await pi.ok(["call", "shop", "print", String(LINES + 1), String(LINES + 200)]);
  await tab.shows("#log-lines .text", new RegExp(`^order ${LINES + 200}$`));
  await pi.ok(["call", "shop", "print", String(LINES + 201), String(LINES + 400)]);
  await tab.shows("#log-lines .text", new RegExp(`^order ${LINES + 400}$`));
  for (let page = 0; page < 3; page++) {
    const before = (await orders()).length;
    await tab.view.evaluate('document.querySelector("#log-lines").scrollTop = 0');
    await click(tab, "#log-older");
    await until(async () => (await orders()).length > before, "older lines");
    expect(await tab.view.evaluate<number>('document.querySelector("#log-lines").scrollTop')).toBeGreaterThan(1000);
  }
  const shown = await orders();
  expect(shown.length).toBeGreaterThan(1000);
  expect(shown).toEqual(shown.map((_, at) => `order ${LINES + 401 - shown.length + at}`));
  expect(tab.errors).toEqual([]);
});

testInBrowser("a paused card shows the lines of the service that is chosen, and stays paused", async () => {
  using tab = await Tab.open(`${gateway.url}/#/shop`);
  await tab.shows("#log-lines .text", /^order/);
  await click(tab, "#log-pause");
  await enter(tab, { "#log-service": "bank" });
  await tab.shows("#log-lines .text", /vault is open/);
  expect(new Set(await tab.texts("#log-lines .origin"))).toEqual(new Set(["vps bank@1"]));
  expect(await tab.texts("#log-pause")).toEqual(["Resume"]);
});

testInBrowser("a failed trace leads to its lines on all nodes, without those of other requests", async () => {
  using tab = await Tab.open(gateway.url);
  await enter(tab, { "#log-match": "order" });
  await Promise.all(["good", "stolen", "fine"].map((card) => gateway.post("/shop/buy", JSON.stringify([card]))));
  await tab.shows("#trace-list .step-message", /the card is blocked/);
  await click(tab, "#trace-list button:has(.step-message)");
  await tab.shows("#waterfall", /bank charge.*the card is blocked/);
  await click(tab, "#trace-logs");
  await tab.shows("#log-lines .text", /checking stolen/);
  expect((await textsOf(tab)).filter((text) => /^(?:selling|checking)/.test(text)).sort())
    .toEqual(["checking stolen", "selling to stolen"]);
  await tab.shows("#log-trace", /shop buy PERMISSION_DENIED/);
  expect(await tab.view.evaluate<string>("document.activeElement.id")).toBe("logs");
  await click(tab, "#log-all");
  await tab.shows("#log-lines .text", /checking good/);
  expect(tab.errors).toEqual([]);
});

test("a search gives a token only the lines of its services, and refuses a bad query", async () => {
  const token = await gateway.token("--observe", "--service", "bank");
  const search = (query: string) => gateway.fetch(`/_cell/log-search?access_token=${token}&${query}`);
  for (const query of ["", `services=shop,bank&from=0&to=${Date.now()}`]) {
    const { rows }: LogAnswer = JSON.parse((await (await search(query)).text()).trim().split("\n").at(-1)!);
    expect(new Set(rows.map(({ instance }) => instance))).toEqual(new Set(["bank@1"]));
  }
  const refused = ["service=shop", "service=nucleus", "service=../keys", "until=soon", "services=bank", "request=x"];
  expect(await Promise.all(refused.map(async (query) => (await search(query)).status)))
    .toEqual([403, 403, 400, 400, 400, 400]);
});

testInBrowser("the card names the failed node whose lines it lacks", async () => {
  await cluster.node("vps").kill();
  await until(async () => (await pi.members()).some(({ state }) => state === "failed"), "vps to fail");
  using tab = await Tab.open(`${gateway.url}/#/bank`);
  await tab.shows("#logs > .note", /^The lines of vps are missing/);
  expect(await tab.texts("#log-lines")).toEqual(["No lines from the nodes that answer."]);
});
