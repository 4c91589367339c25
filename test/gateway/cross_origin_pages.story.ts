import { afterAll, beforeAll, expect, setDefaultTimeout } from "bun:test";
import { ClusterNode } from "../harness/mod.ts";
import { Tab, testInBrowser } from "./clients/browser.ts";
import { TestGateway } from "./test_gateway.ts";

setDefaultTimeout(180_000);

const COUNTER = `import { method } from "cell";
let runs = 0;
export const touch = method({ idempotent: true }, () => ++runs);
export async function* ticks(count: number) { runs++; for (let n = 1; n <= count; n++) yield n; }
export async function sum(values: AsyncIterable<number>) { let total = 0; for await (const value of values) total += value; return total; }
export function count() { return runs; }`;

const node = new ClusterNode("pi");
const listed = emptySite();
const foreign = emptySite();
let gateway: TestGateway;

function emptySite(): Bun.Server<undefined> {
  const headers = { "content-type": "text/html" };
  return Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response("<title>page</title>", { headers }) });
}

/** The value of an expression in a page of `site`; `url` there is that of the service. */
async function inPage(site: Bun.Server<undefined>, expression: string): Promise<unknown> {
  using tab = await Tab.open(site.url.href);
  return await tab.view.evaluate(`(async (url) => ${expression})("${gateway.url}/counter")`);
}

beforeAll(async () => {
  await node.serve("counter.ts", COUNTER);
  gateway = await TestGateway.start(node, ["--origins", listed.url.origin, "--hosts", "gateway.test"]);
});
afterAll(async () => {
  Bun.WebView.closeAll();
  await Promise.all([listed.stop(true), foreign.stop(true), node[Symbol.asyncDispose]()]);
});

testInBrowser("a page of another origin starts no call: by fetch, image, frame, EventSource or WebSocket", async () => {
  const attempts = `await Promise.all([
    fetch(url + "/touch", { method: "POST", mode: "no-cors" }).catch(() => {}),
    fetch(url + "/touch", { mode: "no-cors" }).catch(() => {}),
    new Promise((done) => Object.assign(new Image(), { onerror: done, src: url + "/touch" })),
    new Promise((done) => Object.assign(new Image(), { onerror: done, src: url.replace("127.0.0.1", "gateway.test") + "/touch" })),
    new Promise((done) => document.body.append(Object.assign(document.createElement("iframe"), { onload: done, src: url + "/touch" }))),
    new Promise((done) => new EventSource(url + "/ticks?count=1").onerror = done),
    new Promise((done) => new WebSocket(url.replace("http", "ws") + "/touch").onclose = done),
  ]).then(({ length }) => length)`;
  expect(await inPage(foreign, attempts)).toBe(7);
  expect(await node.call<number>("counter", "count")).toBe(0);
});

testInBrowser(
  "a listed page calls with a token, streams both ways, and its EventSource stops after the end",
  async () => {
    const token = await gateway.token("--service", "counter");
    const calls = `await Promise.all([
    fetch(url + "/touch", { method: "POST", headers: { authorization: "Bearer ${token}" } }).then((answer) => answer.json()).then((n) => typeof n),
    new Promise((done) => {
      const [source, seen] = [new EventSource(url + "/ticks?count=2&access_token=${token}"), []];
      source.onmessage = ({ data }) => seen.push(data);
      source.addEventListener("end", () => seen.push("end"));
      source.onerror = () => source.readyState === EventSource.CLOSED && done(seen);
    }),
    new Promise((done) => {
      const socket = new WebSocket(url.replace("http", "ws") + "/sum");
      socket.onopen = () => ["1", "2", ""].forEach((text) => socket.send(text));
      socket.onmessage = ({ data }) => done(data);
    }),
  ])`;
    expect(await inPage(listed, calls)).toEqual(["number", ["1", "2", "end"], "3"]);
    expect(await node.call<number>("counter", "count")).toBe(2);
  },
);
