/** The dashboard's traces and its form for calls, on two nodes without a collector. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import type { Trace, TracesAnswer } from "../../lib/gateway/dashboard/trace_types.ts";
import { REQUEST_ID_HEADER } from "../../lib/gateway/http_mapping/mod.ts";
import type { Status } from "../../lib/gateway/role_api.ts";
import { TRACES_BURST } from "../../lib/rpc/recording/trace_sampler.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { PHONE, Tab, testInBrowser } from "./clients/browser.ts";
import { click, enter } from "./clients/controls.ts";
import { FREE_PORTS } from "./test_gateway.ts";
import { BANK, MARKUP, SHOP, WEB } from "./traced_shop.ts";

setDefaultTimeout(180_000);

let cluster: TestCluster;
let pi: ClusterNode;
let url: string;
beforeAll(async () => {
  cluster = await TestCluster.start({ pi: {}, vps: {} });
  pi = cluster.node("pi");
  await cluster.node("vps").deploy("bank", BANK);
  await until(async () => (await pi.discover("bank")).length > 0, "bank to be known");
  await pi.deploy("shop", SHOP);
  pi.write("web/index.ts", WEB);
  pi.write("web/cell.toml", "[cell.http]");
  await pi.ok(["deploy", "./web"]);
  await pi.ok(["deploy", "gateway", "--no-tokens", ...FREE_PORTS]);
  await until(async () => (await pi.ok(["events"])).stdout.includes("bank.book"), "the handler to be known");
  url = `http://${(await pi.call<Status>("gateway", "status")).http}`;
});
afterAll(async () => {
  Bun.WebView.closeAll();
  await cluster[Symbol.asyncDispose]();
});

async function tokenFor(...args: string[]): Promise<string> {
  return (await pi.ok(["gateway", "token", "create", ...args])).stdout.trim();
}

async function traces(query: Record<string, string> = {}): Promise<TracesAnswer> {
  return await (await fetch(`${url}/_cell/traces?${new URLSearchParams(query)}`)).json() as TracesAnswer;
}

/** Waits for a trace of this name with both sides of all its steps. */
function traceNamed(name: string, steps: number, query: Record<string, string> = {}): Promise<Trace> {
  let last: TracesAnswer | undefined;
  return until(async () => {
    const id = last?.slowest.find((trace) => trace.name === name)?.id ?? "";
    const { chosen } = last = await traces({ ...query, id });
    return chosen?.rows.filter(({ work }) => work !== null).length === steps ? chosen : undefined;
  }, () => `the trace ${name} in ${JSON.stringify(last)}`);
}

test("a trace leads from a request over calls and an event to another node, and holds no values", async () => {
  expect((await fetch(`${url}/orders/hush4711/pay?key=hush`, { headers: { Host: "web" } })).status).toBe(200);
  const trace = await traceNamed("GET /orders/*/pay", 5);
  expect(trace.rows.map(({ depth, kind, service, name, work }) => `${depth} ${kind} ${service} ${name} ${work!.node}`))
    .toEqual([
      "0 request web GET /orders/*/pay pi",
      "1 call shop buy pi",
      "2 call bank charge vps",
      "2 publish shop sold pi",
      "3 event bank book vps",
    ]);
  expect(JSON.stringify(trace)).not.toContain("hush");
});

test("a token sees only the steps of its services, and one for calls sees none", async () => {
  const query = { access_token: await tokenFor("--observe", "--service", "shop") };
  expect(JSON.stringify([await traceNamed("buy", 2, query), await traces(query)])).not.toMatch(/"(?:web|bank)\b/);
  expect((await fetch(`${url}/_cell/traces?access_token=${await tokenFor("--service", "shop")}`)).status).toBe(403);
});

test("headers of a client add no traces to the sample, and a command's call begins one", async () => {
  const token = await tokenFor("--service", "shop");
  const beforeMs = performance.now();
  for (let at = 10; at < 50; at++) {
    const traceparent = `00-${"a".repeat(30)}${at}-${"b".repeat(16)}-01`;
    const headers = { Authorization: `Bearer ${token}`, traceparent, "Cell-Trace": `chosen-${at}` };
    expect((await fetch(`${url}/shop/streams`, { method: "POST", headers })).status).toBe(200);
  }
  const most = TRACES_BURST + Math.ceil((performance.now() - beforeMs) / 1000);
  await pi.ok(["call", "shop", "list", "1"]);
  await traceNamed("list", 1);
  expect((await traces()).slowest.filter(({ name }) => name === "streams").length).toBeWithin(1, most + 1);
});

testInBrowser(
  "the form calls with typed fields, keeps its input through new types, and leads to the trace",
  async () => {
    using tab = await Tab.open(`${url}/#/shop`, { ...PHONE, width: 320 });
    expect(await tab.shows("#call-form > .doc")).toContain(MARKUP);
    await tab.view.cdp("Emulation.setTimezoneOverride", { timezoneId: "Asia/Tokyo" });
    await click(tab, "[data-name=address]");
    await click(tab, "[data-name=isGift]");
    await enter(tab, { count: "0", size: '"large"', due: "2030-01-02T09:00", city: "Ulm", tags: "[oops", item: "" });
    await tab.view.type(MARKUP);
    await pi.deploy("shop", SHOP.replace("note?: string;", "note?: string; added?: boolean;"));
    await tab.shows("[data-name=added]");
    await tab.view.press("Enter");
    await tab.shows("#call-form .failure", /^tags is no JSON/);
    await enter(tab, { tags: '["a"]' });
    await click(tab, "#call-send");
    await tab.shows("#call-result header", /^OUT_OF_RANGE/);
    expect(await tab.texts("#call-result .failure, img")).toEqual([MARKUP]);

    await enter(tab, { count: "2" });
    await tab.view.press("Enter");
    expect(JSON.parse(await tab.shows("#call-result pre", /Ulm/))).toEqual({
      item: MARKUP,
      count: 2,
      size: "large",
      isGift: true,
      due: "2030-01-02T00:00:00.000Z",
      coupon: null,
      address: { city: "Ulm" },
      tags: ["a"],
    });
    await click(tab, "#call-trace");
    await tab.shows("#waterfall", /^(?!.*web).*shop buy.*bank charge.*on vps.*publishes sold.*bank book/);
    expect(await tab.view.evaluate<unknown[]>("[document.activeElement.id, document.documentElement.scrollWidth]"))
      .toEqual(["waterfall", 320]);
    expect(tab.errors).toEqual([]);
  },
);

testInBrowser("the form sends several arguments, JSON and a stream, and stops a stream", async () => {
  using tab = await Tab.open(`${url}/?token=${await tokenFor("--observe", "--service", "shop")}`);
  const call = async (values: Record<string, string>, wanted: RegExp): Promise<void> => {
    await enter(tab, values);
    await click(tab, "#call-send");
    await tab.shows("#call-result pre", wanted);
  };
  await enter(tab, { "#call-service": "shop" });
  await call({ "#call-method": "list", first: "9007199254740993", rest: "[1, 2]" }, /^"9007199254740993,usual,1,2"$/);
  await click(tab, "#call-json");
  await call({ "#call-body": '["1", ""]' }, /^"1,"$/);
  await call({ "#call-method": "sum", label: "a&b ", numbers: "[1,\n2]" }, /^"a&b 3"$/);
  await call({ "#call-method": "ticks" }, /^1\n2\n3\n/);
  await click(tab, "#call-stop");
  await tab.shows("#call-result header", /^Stopped.*items/);
  await until(async () => await pi.call<number>("shop", "streams") === 0, "the stream to end");
  expect(tab.errors).toEqual([]);
});

testInBrowser("the form shows an error alone: without null, and without the result of an earlier call", async () => {
  using tab = await Tab.open(`${url}/#/shop`);
  const call = async (values: Record<string, string>, selector: string, wanted: RegExp): Promise<void> => {
    await enter(tab, values);
    await click(tab, "#call-send");
    await tab.shows(selector, wanted);
  };
  await call({ item: "lamp", count: "0", tags: "[]" }, "#call-result header", /^OUT_OF_RANGE/);
  expect(await tab.texts("#call-result :is(.failure, pre)")).toEqual(["lamp"]);
  await call({ count: "1" }, "#call-result header", /^OK/);
  await call({ tags: "[oops" }, "#call-form .failure", /^tags is no JSON/);
  expect(await tab.texts("#call-result")).toEqual(["The result appears here."]);
  await call({ tags: "[]" }, "#call-result header", /^OK/);
  // The browser itself refuses an empty number.
  await call({ count: "" }, "#call-result", /^The result appears here/);
});

testInBrowser("edits of the JSON go back into the fields, or else stay", async () => {
  using tab = await Tab.open(`${url}/#/shop`);
  await tab.view.cdp("Emulation.setTimezoneOverride", { timezoneId: "Asia/Tokyo" });
  await enter(tab, { item: "old", count: "1", note: "old" });
  await click(tab, "#call-json");
  const order = {
    item: "lamp",
    count: 3,
    size: "large",
    isGift: true,
    due: "2030-01-02T00:00:00.000Z",
    coupon: null,
    address: { city: "Ulm", zip: 89073 },
    tags: ["a"],
  };
  for (const body of ['{"item": "lamp"', JSON.stringify({ ...order, colour: 1 }), '{"size": "huge"}']) {
    await enter(tab, { "#call-body": body });
    await click(tab, "#call-json");
    await tab.shows("#call-form .failure", /^The fields cannot hold this JSON/);
    expect(await tab.view.evaluate<string>('document.querySelector("#call-body").value')).toBe(body);
  }
  await enter(tab, { "#call-body": JSON.stringify(order) });
  await click(tab, "#call-json");
  expect(await tab.view.evaluate<string>('document.querySelector("[data-name=item]").value')).toBe("lamp");
  await click(tab, "#call-send");
  expect(JSON.parse(await tab.shows("#call-result pre", /Ulm/))).toEqual(order);

  await enter(tab, { "#call-method": "list", first: "1" });
  await click(tab, "#call-json");
  await enter(tab, { "#call-body": '{"first": 9007199254740993, "rest": [1]}' });
  await click(tab, "#call-json");
  await click(tab, "#call-send");
  await tab.shows("#call-result pre", /^"9007199254740993,usual,1"$/);
  expect(tab.errors).toEqual([]);
});

testInBrowser("a double click calls once, even if the answer comes before the second click", async () => {
  using tab = await Tab.open(`${url}/#/shop`);
  await enter(tab, { "#call-method": "streams" });
  await tab.doubleClick("#call-send", () => tab.shows("#call-result header", /^OK/));
  await enter(tab, { "#call-method": "list", first: "7" });
  await tab.shows("#call-result header", /^OK/);
  await click(tab, "#call-send");
  await tab.shows("#call-result pre", /7,usual/);
  expect(tab.requests.filter((request) => request.includes("/shop/streams"))).toHaveLength(1);
});

testInBrowser("failed traces are listed alone on request, with their messages as text", async () => {
  const order = { item: MARKUP, count: 0, size: "small", isGift: false, coupon: null, tags: [] };
  expect((await fetch(`${url}/shop/buy`, { method: "POST", body: JSON.stringify(order) })).ok).toBe(false);
  using tab = await Tab.open(url);
  await tab.shows("#trace-list button:not(:has(em))");
  await click(tab, "#trace-failed");
  await until(async () => (await tab.texts("#trace-list button:not(:has(em))")).length === 0, "only failed traces");
  expect(await tab.texts("#trace-list .step-message")).toContain(MARKUP);
  await tab.view.evaluate(
    '[...document.querySelectorAll("#trace-list button")].find((one) => /onerror/.test(one.textContent)).click()',
  );
  expect(await tab.shows("#waterfall .step-message", /onerror/)).toBe(MARKUP);
  expect(await tab.texts("img")).toEqual([]);
  await click(tab, "#trace-failed");
  await tab.shows("#trace-list button:not(:has(em))");
});

test("forms need the right to call, and no other site gets forms or traces", async () => {
  const statusOf = async (path: string, headers: Record<string, string> = {}): Promise<number> =>
    (await fetch(`${url}/_cell/${path}`, { method: path === "traces" ? "GET" : "POST", headers })).status;
  for (const path of ["forms/shop", "traces"]) {
    const foreign = [
      await statusOf(path, { Origin: "http://other.test" }),
      await statusOf(path, { Host: "other.test" }),
    ];
    expect([await statusOf(path), ...foreign]).toEqual([200, 403, 403]);
  }
  expect(await statusOf(`forms/shop?access_token=${await tokenFor("--observe")}`)).toBe(403);
  expect([await statusOf("forms/nucleus"), await statusOf("forms/gateway")]).toEqual([403, 403]);
  pi.write("vault/index.ts", "export function open(): void {}");
  pi.write("vault/cell.toml", '[cell.access]\nallow = ["shop"]');
  await pi.ok(["deploy", "./vault"]);
  expect(await statusOf("forms/vault")).toBe(403);
});

test("each failed request has a trace under its id, in which a callee that is away is a wait", async () => {
  await cluster.node("vps").ok(["stop", "bank"]);
  const visit = (): Promise<Response> => fetch(`${url}/pay`, { headers: { Host: "web" } });
  const responses = await Promise.all(Array.from({ length: 3 * TRACES_BURST }, visit));
  for (const { status, headers } of responses) {
    expect(status).toBeGreaterThanOrEqual(500);
    const id = headers.get(REQUEST_ID_HEADER)!;
    const { rows } = await until(async () => {
      const { chosen } = await traces({ id });
      return chosen?.rows.at(-1)?.service === "bank" ? chosen : undefined;
    }, `the trace ${id}`);
    expect(rows.slice(0, 2).map(({ name, work }) => `${name} ${work?.node}`)).toEqual(["GET /pay pi", "buy pi"]);
    expect(rows.at(-1)).toMatchObject({ depth: 2, name: "charge", work: null, waits: [{}] });
    expect(rows.at(-1)!.message).toContain("bank");
  }
});
