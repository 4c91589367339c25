/** The answers to a visitor and an operator while parts of the cluster do not answer. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { TestGateway } from "./test_gateway.ts";

setDefaultTimeout(3 * MINUTE);

const NOTES = `import { CellError } from "cell";
export const count = (): number => 1;
export function find(): number { throw new CellError("NOT_FOUND", "no such note", { data: { reason: "mine" } }); }`;
const WEB = `import { connect } from "cell";
import { count, find } from "cell:notes";
export const total = async (): Promise<number> => await count();
export const note = async (): Promise<number> => await find();
export const wrapped = (): Promise<number> => total().catch((cause) => { throw new Error("no total: " + cause.message, { cause }); });
export async function deep(): Promise<number> { return await (await connect("web")).call("total", []) as number; }
export async function* totals(): AsyncGenerator<number> { yield 0; yield await count(); }
export default { fetch: async ({ url }: Request) => new Response(url.endsWith("/page") ? String(await count()) : "") };`;
const HEADERS = { host: "shop.example.com" };
const PLAIN = '"code":"UNAVAILABLE","message":"a service that the method needs is not available"';

let cluster: TestCluster;
let vps: ClusterNode;
let gateway: TestGateway;

async function visit(path: string): Promise<string> {
  const response = await gateway.post(path, "", HEADERS);
  // A stream that waits for a silent node may get a heartbeat, which is a space before the next line.
  return `${response.status} ${(await response.text()).replace("\n ", "\n")}`;
}

function visitBySocket(path: string): Promise<string> {
  const socket = new WebSocket(gateway.url.replace("http", "ws") + path, { headers: HEADERS });
  let last = "";
  socket.onmessage = ({ data }) => last = data;
  return new Promise((resolve) => socket.onclose = ({ code }) => resolve(`${code} ${last}`));
}

async function expectPlainOutage(): Promise<void> {
  const paths = ["/api/total", "/api/wrapped", "/api/deep", "/api/totals", "/page"];
  const answers = await Promise.all([...paths.map(visit), visitBySocket("/api/totals")]);
  expect(answers).toEqual([
    ...Array(3).fill(`503 {${PLAIN},"data":null}\n`),
    `200 0\n{"error":{${PLAIN},"data":null}}\n`,
    "503 503 Service Unavailable\n",
    `4503 {"error":{${PLAIN},"data":null}}`,
  ]);
}

beforeAll(async () => {
  cluster = await TestCluster.start({ vps: {}, attic: {}, cellar: {} });
  vps = cluster.node("vps");
  await cluster.node("attic").deploy("notes", NOTES);
  vps.write("orders/orders.ts", "export const count = (): number => 0;");
  vps.write("orders/cell.toml", "[cell.data]");
  vps.write("web/web.ts", WEB);
  vps.write("web/cell.toml", `[cell.http]\nhosts = ["${HEADERS.host}"]\nmethods = "/api"`);
  for (const folder of ["./orders", "./web"]) await vps.ok(["deploy", folder]);
  gateway = await TestGateway.start(vps);
  await until(async () => await visit("/api/deep") === "200 1\n", "the site");
});
afterAll(() => cluster[Symbol.asyncDispose]());

test("an application's own NOT_FOUND stays 404 through a nested call", async () => {
  expect(await visit("/api/note")).toBe('404 {"code":"NOT_FOUND","message":"no such note","data":{"reason":"mine"}}\n');
});

test("a visitor gets a plain 503 when the callee's node falls silent, and once it counts as failed", async () => {
  for (const name of ["attic", "cellar"]) cluster.node(name).freeze();
  await expectPlainOutage();
  for (const name of ["attic", "cellar"]) await cluster.untilSeen(vps, name, "failed");
  await expectPlainOutage();
});

test("a node in the minority says only what it knows", async () => {
  const said = async (...args: string[]): Promise<string> => {
    const { stdout, stderr } = await vps.cell(args);
    return stdout + stderr;
  };
  await until(async () => (await said("data", "orders")).includes("no owner of the data"), "the lease to end", MINUTE);
  for (const args of [["data", "orders"], ["status", "--all"], ["health", "--all"]]) {
    const text = await said(...args);
    expect(text).toContain("not reachable from here");
    expect(text).not.toMatch(/\boff\b|no node owns|data takeover|members remove|consensus re/);
  }
  expect(await said("data", "takeover", "orders")).toContain("may be serving without this one");
});

test("a visitor gets a plain 503 while the agent is dead too", async () => {
  for (const name of ["attic", "cellar"]) await cluster.node(name).kill();
  await vps.killAgent();
  await expectPlainOutage();
});
