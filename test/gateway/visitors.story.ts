/** A client that may not read a service's logs runs none of its handlers, and reads none of its unplanned errors. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { TestCluster, until } from "../harness/mod.ts";
import { TestGateway } from "./test_gateway.ts";

setDefaultTimeout(120_000);

const BAKERY = `import { CellError, method } from "cell";
import { weigh } from "cell:scales";
export function read(): string { throw new Error("hush"); }
export function mistyped(): number { return "hush" as never; }
export async function nested(): Promise<number> { return await weigh(); }
export async function* loaves(): AsyncGenerator<number> { yield 1; throw new TypeError("hush"); }
export function order(): void { throw new CellError("INTERNAL", "the oven is cold"); }
export const onBaked = method({ on: "baked" }, (_: number) => {});
export const sweep = method({ cron: "@yearly" }, () => {});`;
const SITE = { host: "bakery.test" };

const cluster = await TestCluster.start({ pi: {} });
const pi = cluster.node("pi");
let gateway: TestGateway;
let caller: Record<string, string>;
let owner: Record<string, string>;

beforeAll(async () => {
  await pi.deploy("scales", 'export function weigh(): number { throw new Error("hush"); }');
  pi.write("bakery/index.ts", BAKERY);
  pi.write("bakery/cell.toml", '[cell.http]\nhosts = ["bakery.test"]\nmethods = "/rpc"\n');
  await pi.ok(["deploy", "bakery", "--observe=0s"]);
  gateway = await TestGateway.start(pi, ["--tokens"]);
  caller = { authorization: `Bearer ${await gateway.token("--service", "bakery")}` };
  owner = { authorization: `Bearer ${await gateway.token("--service", "bakery", "--observe")}` };
});
afterAll(() => cluster[Symbol.asyncDispose]());

test.each(["read", "mistyped", "nested", "loaves"])(
  "the error of %s is only in the log, under its id",
  async (name) => {
    const text = await (await gateway.post(`/rpc/${name}`, "[]", SITE)).text();
    expect(text).not.toContain("hush");
    const id = /request id (\w+)/.exec(text)![1]!;
    await until(async () => (await pi.cell(["logs", "--request", id])).stdout.includes("hush"), "the error in the log");
    expect(await (await gateway.post(`/bakery/${name}`, "[]", caller)).text()).not.toContain("hush");
    expect(await (await gateway.post(`/bakery/${name}`, "[]", owner)).text()).toContain("hush");
  },
);

test("a WebSocket gets the general error too, and a CellError passes", async () => {
  const socket = new WebSocket(`ws://${gateway.status.http}/rpc/loaves`, { headers: SITE });
  const messages: string[] = [];
  socket.onmessage = ({ data }) => messages.push(data);
  await new Promise((resolve) => socket.onclose = resolve);
  expect(messages).toEqual(["1", expect.stringContaining("request id")]);
  expect(await (await gateway.post("/rpc/order", "[]", SITE)).json()).toMatchObject({ message: "the oven is cold" });
});

test("handlers and schedules exist only for a client that observes", async () => {
  for (const [name, body] of [["onBaked", "[1]"], ["sweep", "[]"]] as const) {
    expect((await gateway.post(`/rpc/${name}`, body, SITE)).status).toBe(404);
    expect((await gateway.post(`/bakery/${name}`, body, caller)).status).toBe(404);
    expect((await gateway.post(`/bakery/${name}`, body, owner)).status).toBe(204);
  }
  expect(await (await gateway.post("/rpc/unknown", "[]", SITE)).text()).not.toMatch(/onBaked|sweep/);
  expect(await (await gateway.fetch("/openapi.json", { headers: caller })).text()).not.toMatch(/onBaked|sweep/);
  expect(await (await gateway.fetch("/openapi.json", { headers: owner })).text()).toContain("onBaked");
});
