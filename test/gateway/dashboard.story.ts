import { afterAll, beforeAll, expect, setDefaultTimeout } from "bun:test";
import { rmSync } from "node:fs";
import { type ClusterNode, shareFolder, TestCluster, until } from "../harness/mod.ts";
import { DESK, PHONE, Tab, testInBrowser } from "./clients/browser.ts";
import { commitFolder } from "./commit_folder.ts";
import { TestGateway } from "./test_gateway.ts";

setDefaultTimeout(180_000);

const MARKUP = `<img src=x onerror="document.title='run'"><b>bold</b>`;
/** Its calls fail while the file `fails` is there, and it does not start while `broken` is. */
const bank = (folder: string) =>
  `import { existsSync } from "node:fs";
import { CellError } from "cell";
if (existsSync("${folder}/broken")) throw new Error(${JSON.stringify(MARKUP)});
console.log("vault is open");
console.error(${JSON.stringify(MARKUP)});
export function charge(): void { if (existsSync("${folder}/fails")) throw new CellError("DATA_LOSS", "gone"); }`;
const SHOP = `import { charge } from "cell:bank";
let sales = 0;
setInterval(() => void charge().then(() => console.log("sale " + ++sales), () => {}), 100);
export function count(): number { return sales; }`;

let cluster: TestCluster;
let vps: ClusterNode;
let gateway: TestGateway;
beforeAll(async () => {
  cluster = await TestCluster.start({ pi: { region: "home" }, vps: { region: "frankfurt" } });
  vps = cluster.node("vps");
  await vps.deploy("bank", bank(shareFolder(vps)), ["--keep", "1", "--where", "node=vps", "--replace-after", "never"]);
  const pi = cluster.node("pi");
  await until(async () => (await pi.discover("bank")).length > 0, "bank to be known");
  await pi.deploy("shop", SHOP);
  gateway = await TestGateway.start(pi);
});
afterAll(async () => {
  Bun.WebView.closeAll();
  await cluster[Symbol.asyncDispose]();
});

testInBrowser(
  "the page shows regions, nodes, calls with their latency and graphs, and loads nothing from outside",
  async () => {
    using tab = await Tab.open(gateway.url);
    await tab.shows("h1", /All is well/);
    await tab.shows(".arrow title", /^shop calls bank: [\d.]+\/s, 0% errors, p50 [\d.<]+ [µm]s/);
    await tab.shows(".arrow .latency", /[µm]s$/);
    expect(await tab.texts(".region h3")).toEqual(["frankfurt", "home"]);
    expect(await tab.texts("[data-node=vps] .place .name")).toEqual(["bank"]);
    await tab.shows("[data-service=bank] .up", /^1 of 1$/);
    expect(await tab.texts("[data-service=bank] :is(th .note, .where)")).toEqual(["release 1 · keep 1", "vps"]);
    const curve = () =>
      tab.view.evaluate<string>('document.querySelector("[data-service=bank] .calls .curve").getAttribute("d")');
    await until(async () => (await curve()).split("L").length > 2, "a point of the history");
    expect(tab.requests.filter((url) => !url.startsWith(`${gateway.url}/`) && !url.startsWith("data:"))).toEqual([]);
    expect(tab.errors).toEqual([]);
  },
);

testInBrowser("logs of all nodes are live, can be filtered, and are text", async () => {
  using tab = await Tab.open(gateway.url);
  const last = Number(/\d+$/.exec(await tab.shows("#log-lines .line:last-child", /pi shop@1 sale \d+$/)));
  await tab.shows("#log-lines .line", new RegExp(`sale ${last + 5}$`));
  await tab.view.press("/");
  await tab.view.type("VPS bold");
  await tab.shows("#log-lines .line:only-child .text", /bold/);
  expect(await tab.texts("#log-lines .stderr .text")).toEqual([MARKUP]);
  expect(await tab.texts("img, #log-lines b")).toEqual([]);
  await expect(tab.view.evaluate('document.body.innerHTML = "<b>x</b>"')).rejects.toThrow(/TrustedHTML/);
});

testInBrowser("the keyboard selects a service, and keeps its place while the page changes", async () => {
  using tab = await Tab.open(gateway.url);
  await tab.shows("#calls a.box");
  const focus = () =>
    tab.view.evaluate<string>('document.activeElement.getAttribute("href") ?? document.activeElement.id');
  await until(async () => (await tab.view.press("Tab"), await focus() === "#/bank"), "the focus to reach bank");
  await tab.view.press("Enter");
  await tab.shows(".details td", /^charge$/);
  await tab.shows("#log-lines .line", /vault is open/);
  await until(
    async () => (await tab.texts("#log-lines .origin")).every((origin) => origin === "vps bank@1"),
    "one log",
  );
  const age = await tab.shows(".details .scrolls td:nth-child(5)");
  await tab.shows(".details, #totals", new RegExp(`^(?!.*${age})`));
  expect(await tab.view.evaluate<string>("document.activeElement.textContent")).toContain("bank");
  await tab.view.press("Escape");
  await until(async () => (await tab.texts(".details")).length === 0, "the details to close");
});

testInBrowser("a site has the requests of all gateways, its commit is text, and Cell's roles are folded", async () => {
  vps.write("web/cell.toml", '[cell.http]\nhosts = ["web.example.com"]');
  vps.write(
    "web/index.ts",
    `export default { fetch({ url, headers }: Request) {
      console.log(decodeURIComponent(url), headers.get("x-request-id"));
      return new Response();
    } };`,
  );
  await commitFolder(`${vps.folder}/web`, MARKUP);
  await vps.ok(["deploy", "./web"]);
  const far = await TestGateway.start(vps);
  const headers = { "Host": "web.example.com", "X-Request-Id": MARKUP };
  const visit = async (): Promise<number> => (await far.fetch(`/${encodeURIComponent(MARKUP)}`, { headers })).status;
  expect(await visit()).toBe(200);
  await vps.ok(["stop", "web"]);
  expect(await visit()).toBe(503);

  using tab = await Tab.open(`${gateway.url}/#/web`);
  await tab.shows("[data-site=web] .errors b", /^1$/);
  expect(await tab.texts("[data-site=web] :is(.hosts, .calls b)")).toEqual(["web.example.com not public", "2"]);
  for (const place of ["#history li", "[data-site=web] .deploy", "[data-service=web] .deploy"]) {
    expect(await tab.shows(place, /bold/)).toContain(MARKUP);
  }
  expect(await tab.shows("#log-lines .text", /bold.*bold/)).toContain(`/${MARKUP} ${MARKUP}`);
  expect(await tab.texts("img")).toEqual([]);
  await tab.shows("[data-node=vps] .gauge", /^Disk [\d.]+ [MG]iB free of /);
  await tab.shows("#roles:not([open]) [data-service=gateway]");
  await tab.shows(".summary p", /, 3 services$/);
  expect(tab.errors).toEqual([]);
  far.running.signal("SIGTERM");
  await far.running.exited();
});

testInBrowser("the page fits a phone, and its text can be read in light and in dark", async () => {
  using tab = await Tab.open(`${gateway.url}/#/bank`);
  await tab.shows(".arrow");
  const backgrounds = new Set<string>();
  for (const screen of [DESK, { ...PHONE, scheme: "dark" }, { ...PHONE, width: 320 }] as const) {
    await tab.show(screen);
    const width = () => tab.view.evaluate<number>("document.documentElement.scrollWidth");
    await until(async () => await width() === screen.width, `the page to be ${screen.width} wide`);
    const colours = await tab.colours([
      "text",
      "muted",
      "ok",
      "warn",
      "bad",
      "latency",
      "card",
      "inset",
      "bad-tint",
      "warn-tint",
    ]);
    backgrounds.add(String(colours[6]));
    // WCAG 2 asks for 4.5.
    const contrasts = colours.slice(0, 6).flatMap((text) => colours.slice(6).map((ground) => contrastOf(text, ground)));
    expect(Math.min(...contrasts)).toBeGreaterThanOrEqual(4.5);
  }
  expect(backgrounds.size).toBe(2);
});

testInBrowser(
  "failing calls, a crash loop, a lost node and its missing replica are told at the top, with their place and advice",
  async () => {
    using tab = await Tab.open(gateway.url, PHONE);
    await tab.shows("h1", /All is well/);
    vps.write("shared/fails", "");
    await tab.shows(
      "#troubles .bad",
      /^failingbank fails \d+(\.\d)?% of its calls on vps charge answers DATA_LOSSRead cell logs bank\. After a deploy, cell rollback bank goes back\.$/,
    );
    await tab.shows("#calls .arrow.bad");
    await tab.shows("[data-node=vps] .place.bad", /bank/);
    await tab.shows("head title", /^1 problem/);
    expect(await tab.view.evaluate<number>('document.querySelector("#troubles li").getBoundingClientRect().bottom'))
      .toBeLessThan(PHONE.height);
    rmSync(`${vps.folder}/shared/fails`);

    vps.write("shared/broken", "");
    process.kill((await vps.ask<{ pid: number }[]>("instances"))[0]!.pid, "SIGKILL");
    expect(await tab.shows("#troubles .bad", /bank (crashes again and again|is down) on vps.*bold/)).toContain(MARKUP);
    expect(await tab.texts("img")).toEqual([]);

    await vps.kill();
    await tab.shows("#troubles .bad", /Node vps has failed.*It ran bank/);
    await tab.shows("#troubles .bad", /bank misses 1 of 1 replica on vps vps is missing/);
    await tab.shows(".node.bad", /vps/);
    expect(await tab.shows("#troubles li:first-child")).toContain("Node vps has failed");
    expect(await tab.texts("#troubles li:first-child .advice code")).toEqual(["cell members remove vps"]);
    expect(tab.errors).toEqual([]);
  },
);

testInBrowser("a gateway that goes is told, and one with tokens shows each token its own services", async () => {
  using tab = await Tab.open(gateway.url);
  await tab.shows("[data-service=shop]");
  gateway.running.signal("SIGTERM");
  await gateway.running.exited();
  await tab.shows("h1", /No connection/);

  gateway = await TestGateway.start(gateway.node, ["--tokens"]);
  const forCalls = await gateway.token("--service", "shop");
  const forGateway = await gateway.token("--observe", "--service", "gateway");
  const forAll = await gateway.token("--observe");
  const answer = async (path: string, token?: string) =>
    await gateway.fetch(path, { headers: token === undefined ? {} : { Authorization: `Bearer ${token}` } });
  for (const path of ["/metrics", "/_cell/live", "/_cell/logs"]) {
    expect([(await answer(path)).status, (await answer(path, forCalls)).status], path).toEqual([401, 403]);
  }
  expect((await answer("/_cell/logs?service=shop", forGateway)).status).toBe(403);
  expect((await answer("/_cell/logs?service=../keys", forAll)).status).toBe(400);
  expect((await answer("/_cell/page/..%2Fmod.ts")).ok).toBe(false);
  expect(await (await answer("/metrics", forGateway)).text()).not.toContain("shop");

  await tab.view.navigate(gateway.url);
  for (
    const [token, selector, wanted] of [["wrong", ".refusal", /token/], [
      forGateway,
      "[data-service]",
      /gateway/,
    ]] as const
  ) {
    await tab.shows("#token-form");
    await tab.view.evaluate('document.querySelector("#token").select()');
    await tab.view.type(token);
    await tab.view.press("Enter");
    await tab.shows(selector, wanted);
  }
  expect((await tab.texts("#page"))[0]).not.toContain("shop");
  await tab.view.navigate(`${gateway.url}/?token=${forAll}`);
  await tab.shows("[data-service=shop]");
  expect(await tab.view.evaluate<string>("location.search")).toBe("");
});

function contrastOf(...colours: [number[], number[]]): number {
  const linear = (part: number) => part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4;
  const luminances = colours.map((rgb) =>
    [0.2126, 0.7152, 0.0722].reduce((sum, weight, at) => sum + weight * linear(rgb[at]! / 255), 0.05)
  );
  return Math.max(...luminances) / Math.min(...luminances);
}
