/** Visitors of a site on three nodes, each with a gateway, while releases overlap. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { MINUTE } from "../../lib/base/mod.ts";
import { IS_SOAK, lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import { untilNodeSpecsKnown } from "../cluster/fleet/hello_fixture.ts";
import { Tab } from "../gateway/clients/browser.ts";
import { TestGateway } from "../gateway/test_gateway.ts";
import { TestCluster, until } from "../harness/mod.ts";
import { buildVersions, VITE_FOLDER } from "./vite_application.ts";

/** With the rollbacks, these are more releases than a node keeps. */
const DEPLOYS = IS_SOAK ? 10 : 5;
/** One version is rolled back as a canary, which only one node has run, and one after its roll-out. */
const [UNDONE_CANARY, ROLLED_BACK] = IS_SOAK ? [4, 8] : [2, 4];
/** A slow line leaves time for a release to end between a page and its scripts. */
const SLOW_LINE = { offline: false, latency: 200, downloadThroughput: -1, uploadThroughput: -1 };

const PROGRAM = `export const word = (): string => "WORD";
export default {
  fetch({ url }: Request) {
    const isMissing = url.endsWith(".js") && !url.includes("/WORD-");
    return new Response("WORD", { status: isMissing ? 404 : 200 });
  },
};`;

/** Each client asks for its instance by long polling, and again after the upgrade to a WebSocket. */
const CHAT_PAGE = `<!doctype html><script src="/socket.io/socket.io.js"></script><script>
async function chat(origin) {
  const socket = io(origin, { withCredentials: true, reconnection: false });
  const upgraded = new Promise((resolve, reject) => socket.io.engine.on("upgrade", resolve).on("close", reject));
  const [first] = await Promise.all([socket.emitWithAck("who"), upgraded]);
  return [first, await socket.emitWithAck("who")];
}</script>`;
const CHAT = `const id = require("node:crypto").randomUUID();
const server = require("node:http").createServer((_, response) =>
  response.setHeader("content-type", "text/html").end(${JSON.stringify(CHAT_PAGE)}));
require(${
  JSON.stringify(`${VITE_FOLDER}/node_modules/socket.io`)
})(server, { cors: { origin: true, credentials: true } })
  .on("connection", (socket) => socket.on("who", (answer) => answer(id)));
server.listen(process.env.PORT, "127.0.0.1");`;
const CHAT_SETTINGS = `[cell]
command = ["node", "server.cjs"]
[cell.http]
hosts = ["chat.localhost"]
sticky = true
[cell.capsid]
read = ["${VITE_FOLDER}"]
[cell.routing]
strategy = "round-robin"`;

const cluster = TestCluster.ofHomes({ ann: {}, bob: {}, cyd: {} });
const ann = cluster.node("ann");
let gateways: TestGateway[];

beforeAll(async () => {
  // Two releases that have passed their trials overlap for good only if their nodes join after the deploys.
  for (const node of cluster.nodes.slice(0, 2)) {
    node.write("shop/index.ts", PROGRAM.replaceAll("WORD", node.name));
    node.write("shop/cell.toml", '[cell.http]\nhosts = ["shop.example.com"]\nmethods = "/rpc"\n');
    await node.up();
    await node.ok(["deploy", "shop"]);
  }
  await cluster.form();
  await untilNodeSpecsKnown(cluster.nodes);
  gateways = await Promise.all(cluster.nodes.map((node) => TestGateway.start(node)));
}, 3 * MINUTE);

afterAll(async () => {
  Bun.WebView.closeAll();
  await cluster[Symbol.asyncDispose]();
});

/** Opens a tab without a cache, whose `errors` also has the failed requests. */
async function openTab(): Promise<Tab> {
  const tab = await Tab.open("about:blank");
  tab.view.addEventListener<{ entry: { source: string } }>("Log.entryAdded", ({ data: { entry } }) => {
    if (entry.source === "network") tab.errors.push(JSON.stringify(entry));
  });
  await tab.view.cdp("Network.setCacheDisabled", { cacheDisabled: true });
  await tab.view.cdp("Network.emulateNetworkConditions", SLOW_LINE);
  return tab;
}

/** Loads the page at the gateway whose turn it is, and returns its version. Every other turn is a new visitor's. */
async function load({ view }: Tab, turn: number): Promise<number> {
  if (turn % 2 === 0) await view.cdp("Network.clearBrowserCookies");
  await view.navigate(`http://web.localhost:${gateways[turn % gateways.length]!.portOf("http")}/`);
  return await view.evaluate<number>("window.version");
}

async function expectWorking(tab: Tab, version: number): Promise<void> {
  const versions = await tab.view.evaluate<number[]>("checkout()").catch(String);
  expect({ versions, errors: tab.errors }).toEqual({ versions: [version, version, version], errors: [] });
}

test("a visitor of a program stays with its release at every gateway, and gets the other's hashed assets", async () => {
  const host = "shop.example.com";
  const visits = await Promise.all(gateways.map((gateway) =>
    until(async () => {
      const page = await gateway.fetch("/", { headers: { host, accept: "text/html" } });
      const cookie = page.headers.get("set-cookie")?.split(";")[0];
      const word = await page.text();
      return cookie === undefined ? undefined : { cookie, word };
    }, "the gateway to see both releases")
  ));
  for (const gateway of gateways) {
    for (const { cookie, word } of visits) {
      const headers = { host, cookie, referer: `http://${host}/` };
      const other = word === "ann" ? "bob" : "ann";
      expect(await (await gateway.fetch("/orders", { headers })).text()).toBe(word);
      expect(await (await gateway.post("/rpc/word", "", headers)).json()).toBe(word);
      expect(await (await gateway.fetch(`/${other}-Bx3dEf9h.js`, { headers })).text()).toBe(other);
      expect((await gateway.fetch(`/${other}-settings.js`, { headers })).status).toBe(404);
    }
  }
}, 3 * MINUTE);

test("a node serves the hashed assets of a replaced release that it has never run", async () => {
  const early = "early.3f2a9c1b.js";
  const late = "late.4e3b8d2c.js";
  for (const [script, node] of [[early, "ann"], [late, "bob"]] as const) {
    for (const name of [script, "index.html"]) ann.write(`${node}/docs/dist/${name}`, name);
    ann.write(`${node}/docs/cell.toml`, '[cell.http]\nstatic = "dist"\n');
    await ann.ok(["deploy", `${node}/docs`, "--keep", "1", "--where", `node=${node}`]);
  }
  const runsOnAnn = async (): Promise<boolean> =>
    (await ann.ask<{ service: string }[]>("instances")).some(({ service }) => service === "docs");
  await until(async () => !await runsOnAnn(), "the first release to end");
  const response = await gateways[1]!.fetch(`/${early}`, { headers: { host: "docs.localhost" } });
  expect(await response.text()).toBe(early);
}, 3 * MINUTE);

test.skipIf(lacksTools("chromium") || (!existsSync(VITE_FOLDER) && skipsWithout("Vite")))(
  `Chromium loads a Vite application through ${DEPLOYS} deploys, two of them rolled back, without an error`,
  async () => {
    await buildVersions(ann, DEPLOYS);
    await ann.ok(["deploy", "0/web", "--keep", "every-node"]);
    using busy = await openTab();
    using idle = await openTab();
    let turn = 0;
    /** Runs a command while one tab reloads, and the other stays open on `version` and loads a chunk afterwards. */
    const during = async (version: number, args: string[]): Promise<void> => {
      await until(async () => await load(idle, turn++) === version, `a page of version ${version}`);
      let isDone = false;
      const reload = async (): Promise<void> => {
        while (!isDone) await expectWorking(busy, await load(busy, turn++));
      };
      await Promise.all([ann.ok(args).finally(() => isDone = true), reload()]);
      await expectWorking(idle, version);
    };

    let running = 0;
    for (let version = 1; version <= DEPLOYS; version++) {
      const canary = version === UNDONE_CANARY ? ["--canary", "50%", "--observe", "10m", "--detach"] : [];
      await during(running, ["deploy", `${version}/web`, ...canary]);
      if (version === UNDONE_CANARY || version === ROLLED_BACK) await during(version, ["rollback", "web"]);
      else running = version;
    }

    const assets = new Set(idle.requests.map((url) => new URL(url).pathname).filter((path) => /^\/assets/.test(path)));
    expect(assets.size).toBeGreaterThanOrEqual(5 * DEPLOYS);
    for (const gateway of gateways) {
      const get = async (path: string): Promise<unknown[]> => {
        const { status, headers } = await gateway.fetch(path, { headers: { host: "web.localhost" } });
        return [path, status, headers.get("cache-control")];
      };
      for (const path of assets) expect(await get(path)).toEqual([path, 200, "max-age=31536000, immutable"]);
      expect(await get("/assets/app-settings.js")).toContain("no-cache");
      expect(await get(`/only-${ROLLED_BACK}.html`)).toContain(404);
    }
  },
  15 * MINUTE,
);

test.skipIf(lacksTools("chromium") || (!existsSync(VITE_FOLDER) && skipsWithout("socket.io")))(
  "twenty socket.io clients stay with their instances of a sticky site, at every gateway",
  async () => {
    for (const [node, instances] of [[ann, "2"], [cluster.node("bob"), "1"]] as const) {
      node.write("chat/server.cjs", CHAT);
      node.write("chat/cell.toml", CHAT_SETTINGS);
      await node.ok(["deploy", "chat", "--instances", instances, "--on", node.name]);
    }
    for (const node of cluster.nodes) await until(async () => (await node.discover("chat")).length === 3, "instances");
    const origins = gateways.map((gateway) => `http://chat.localhost:${gateway.portOf("http")}`);
    for (const gateway of gateways) {
      await until(async () => (await gateway.fetch("/", { headers: { host: "chat.localhost" } })).ok, "the site");
    }
    const { view, errors } = await openTab();
    await view.cdp("Network.emulateNetworkConditions", { ...SLOW_LINE, latency: 0 });
    const seen = new Set<string>();
    for (let visitor = 0; visitor < 20; visitor++) {
      await view.cdp("Network.clearBrowserCookies");
      await view.navigate(origins[visitor % origins.length]!);
      const answers = await view.evaluate<string[][]>(`Promise.all(${JSON.stringify(origins)}.map(chat))`);
      expect(new Set(answers.flat()).size).toBe(1);
      seen.add(answers[0]![0]!);
    }
    expect({ instances: seen.size, errors }).toEqual({ instances: 3, errors: [] });
  },
  5 * MINUTE,
);
