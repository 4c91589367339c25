/** The dashboard with more calls between services than its graph has room for. */
import { afterAll, beforeAll, expect, setDefaultTimeout } from "bun:test";
import { ClusterNode, until } from "../harness/mod.ts";
import { Tab, testInBrowser } from "./clients/browser.ts";
import { enter } from "./clients/controls.ts";
import { TestGateway } from "./test_gateway.ts";

setDefaultTimeout(180_000);

/** They have 42 arrows, and the busy ones are the last by name. */
const NAMES = ["auth", "billing", "cart", "mail", "orders", "stock", "zoo"];
const source = (name: string): string =>
  `import { type Client, connect } from "cell";
export function ping(): void {}
for (const other of ${JSON.stringify(NAMES.filter((other) => other !== name))}) {
  let client: Client | undefined;
  const ping = async () => await (client ??= await connect(other)).call("ping");
  setInterval(() => void ping().catch(() => {}), other === "zoo" ? 200 : 3000);
}`;

let node: ClusterNode;
let gateway: TestGateway;
beforeAll(async () => {
  node = new ClusterNode("pi");
  await node.up();
  for (const name of NAMES) await node.deploy(name, source(name));
  gateway = await TestGateway.start(node);
});
afterAll(async () => {
  Bun.WebView.closeAll();
  await node[Symbol.asyncDispose]();
});

testInBrowser("of too many arrows the graph keeps the busy ones", async () => {
  using tab = await Tab.open(gateway.url);
  await tab.shows("#calls p.note", /^40 of 4[2-9] arrows/);
  const busy = async () => (await tab.texts(".arrow title")).filter((title) => title.includes(" calls zoo:"));
  await until(async () => (await busy()).length === NAMES.length - 1, "all arrows to zoo");
  expect(await tab.texts(".arrow")).toHaveLength(40);
});

testInBrowser("the list of services is searched by name, and keeps the selected one", async () => {
  using tab = await Tab.open(gateway.url);
  const listed = () =>
    tab.view.evaluate<string[]>(
      '[...document.querySelectorAll("#services [data-service]")].map((row) => row.dataset.service)',
    );
  await enter(tab, { "#service-search": "" });
  await tab.view.type("IL");
  expect(await listed()).toEqual(["billing", "mail"]);
  await enter(tab, { "#service-search": "nothing" });
  await tab.shows("#services .empty", /^No service has such a name/);
  await tab.view.evaluate('location.hash = "#/zoo"');
  await tab.shows("#services tr.details");
  expect(await listed()).toEqual(["zoo"]);
  await enter(tab, { "#service-search": "" });
  expect(await listed()).toEqual([...NAMES, "gateway"]);
  expect(tab.errors).toEqual([]);
});
