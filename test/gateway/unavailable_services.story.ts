import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { shareFolder, TestCluster, until } from "../harness/mod.ts";
import { TestGateway } from "./test_gateway.ts";

setDefaultTimeout(180_000);

const SHOP = `import { charge } from "cell:pay";
export const buy = async (): Promise<number> => await charge();
export const wrap = async (): Promise<number> => await charge().catch((error) => { throw new Error("no sale: " + error.message); });`;

let cluster: TestCluster;
let gateway: TestGateway;
let broken: string;

beforeAll(async () => {
  cluster = await TestCluster.start({ pi: {} });
  const node = cluster.node("pi");
  broken = `${shareFolder(node)}/broken`;
  node.write("shop.ts", SHOP);
  node.write(
    "pay.ts",
    `import { existsSync } from "node:fs";
if (existsSync(${JSON.stringify(broken)})) throw new Error("the database is gone");
export const charge = () => 1;
export function die(): void { process.exit(1); }`,
  );
  for (const file of ["pay.ts", "shop.ts"]) await node.ok(["deploy", file]);
  gateway = await TestGateway.start(node);
});
afterAll(() => cluster[Symbol.asyncDispose]());

test("a stopped service is 503, directly and behind another one, and shows in the metrics and on the dashboard", async () => {
  await gateway.node.ok(["stop", "pay"]);
  for (const path of ["/pay/charge", "/shop/buy"]) expect((await gateway.post(path)).status, path).toBe(503);
  await gateway.post("/nobody/charge");
  const metrics = await (await gateway.fetch("/metrics")).text();
  for (const labels of ['service="shop",code="503"', 'service="",code="404"']) {
    expect(metrics).toContain(`cell_gateway_requests_total{${labels}} 1`);
  }
  await until(async () => {
    await gateway.post("/shop/buy");
    const reader = (await gateway.fetch("/_cell/live")).body!.getReader();
    const { value } = await reader.read();
    await reader.cancel();
    return new TextDecoder().decode(value).includes("is stopped, and requests need it");
  }, "the trouble");
  await gateway.node.ok(["restart", "pay"]);
});

test("the log of a service that cannot start reaches only requests that observe it", async () => {
  const authorization = `Bearer ${await gateway.token("--service", "shop")}`;
  await Bun.write(broken, "");
  await gateway.post("/pay/die");
  await until(
    async () => (await (await gateway.post("/shop/buy")).text()).includes("database"),
    "pay to fail for good",
  );
  for (const path of ["/shop/buy", "/shop/wrap"]) {
    expect(await (await gateway.post(path, "", { authorization })).text(), path).not.toContain("database");
  }
  expect((await gateway.post("/shop/buy")).status).toBe(503);
});

test("cell deploy and cell health tell of a gateway's port that is taken, until the gateway has got it", async () => {
  const { node, running } = gateway;
  running.signal("SIGTERM");
  await running.exited();
  const other = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response() });
  const { port } = other;
  try {
    const deploy = ["deploy", "gateway", "--no-tokens", "--http", `${port}`, "--consul", "0", "--dns", "false"];
    await until(async () => (await node.ok(deploy)).stderr.includes("gateway: http is off"), "the warning");
    await until(
      async () => (await node.cell(["health", "--json"])).stdout.includes("the port is taken"),
      "the warning",
    );
  } finally {
    await other.stop(true);
  }
  await until(async () => !(await node.cell(["health", "--json"])).stdout.includes("http is off"), "the port to open");
  expect((await fetch(`http://127.0.0.1:${port}/openapi.json`)).status).toBe(200);
});
