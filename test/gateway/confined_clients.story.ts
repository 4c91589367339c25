/** What a service in a sandbox of its own gets from a gateway on loopback, and what a proxy gets. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { GitServer } from "../../lib/registry/git/testing/mod.ts";
import { lacksLevel, LEVELS } from "../agent/sandbox/skip_unsupported_levels.ts";
import { ClusterNode, TestCluster, until } from "../harness/mod.ts";
import { publish } from "../registry/publish_service_fixture.ts";
import { TestGateway } from "./test_gateway.ts";

setDefaultTimeout(180_000);

const CLIENT = `export async function status(url: string, token = ""): Promise<number> {
  const response = await fetch(url, { headers: token === "" ? {} : { authorization: "Bearer " + token } });
  await response.body?.cancel();
  return response.status;
}
export const text = async (url: string) => await (await fetch(url)).text();
export async function fromChild(url: string): Promise<number> {
  const script = "console.log((await fetch(process.argv.at(-1))).status); process.exit()";
  const child = Bun.spawn([process.execPath, "-e", script, url], { env: { BUN_BE_BUN: "1" } });
  return Number(await child.stdout.text());
}`;
const GREETER = 'import { method } from "cell";\nexport const greet = method({ idempotent: true }, async () => "hi");';
const LOGS = "/_cell/logs?service=shop";

let cluster: TestCluster;
let gateway: TestGateway;

async function deploy(name: string, source: string, settings?: string): Promise<void> {
  const node = cluster.node("shop");
  node.write(`${name}/${name}.ts`, source);
  if (settings !== undefined) node.write(`${name}/cell.toml`, settings);
  await node.ok(["deploy", `./${name}`]);
}

beforeAll(async () => {
  cluster = await TestCluster.start({ shop: {} });
  await deploy("shop", GREETER);
  await deploy("billing", GREETER, '[cell.access]\nallow = ["gateway", "guest-landlock"]\n');
  await deploy("plain", CLIENT, '[cell.capsid]\nsandbox = "off"\n');
  gateway = await TestGateway.start(cluster.node("shop"));
});
afterAll(() => cluster[Symbol.asyncDispose]());

function statusFrom(service: string, path: string, ...token: string[]): Promise<number> {
  return gateway.node.json(["call", service, "status", gateway.url + path, ...token]);
}

async function ownStatus(path: string, headers: Record<string, string> = {}): Promise<number> {
  const response = await gateway.fetch(path, { headers });
  await response.body?.cancel();
  return response.status;
}

for (const level of LEVELS) {
  describe.skipIf(lacksLevel(level))(`a service with its own files under ${level}`, () => {
    const guest = `guest-${level}`;
    beforeAll(() => deploy(guest, CLIENT, `[cell.capsid]\nsandbox = "${level}"\n`));

    test("observes nothing without a token, and neither does its child", async () => {
      for (const path of [LOGS, "/_cell/live", "/metrics"]) expect(await statusFrom(guest, path), path).toBe(403);
      const catalog = `http://${gateway.status.consul}/v1/catalog/services`;
      expect(await gateway.node.json<number>(["call", guest, "status", catalog])).toBe(403);
      expect(await gateway.node.json<number>(["call", guest, "fromChild", gateway.url + LOGS])).toBe(403);
      expect(await statusFrom(guest, LOGS, await gateway.token("--observe"))).toBe(200);
    });

    test("calls only where the access list admits it", async () => {
      expect(await statusFrom(guest, "/shop/greet")).toBe(200);
      const answer = await gateway.node.json<string>(["call", guest, "text", `${gateway.url}/billing/greet`]);
      expect(answer.includes(`the access list of billing lacks ${guest}`), answer).toBe(level !== "landlock");
    });

    test("finds in /openapi.json only the services that it may call", async () => {
      const document = await gateway.node.json<string>(["call", guest, "text", `${gateway.url}/openapi.json`]);
      expect(document).toContain("/shop/greet");
      expect(document.includes("billing")).toBe(level === "landlock");
      expect(await statusFrom(guest, "/openapi.json?service=billing")).toBe(level === "landlock" ? 200 : 403);
    });

    test("takes nothing from the machine's users, and from a service without a sandbox", async () => {
      expect([await ownStatus(LOGS), await ownStatus("/shop/greet"), await statusFrom("plain", LOGS)]).toEqual([
        200,
        200,
        200,
      ]);
    });
  });
}

test.skipIf(lacksTools("git") || lacksLevel("bubblewrap"))(
  "an installed service observes nothing, and calls only where the access list admits it",
  async () => {
    await using server = new GitServer();
    await using author = new ClusterNode("author");
    const mirror = server.create("mirror.git").url;
    const { authority } = await publish(author, { name: "installed", source: CLIENT }, mirror);
    await gateway.node.ok(["registry", "trust", "alice", authority, "--mirror", mirror]);
    await gateway.node.ok(["registry", "install", "installed"]);
    for (const [path, status] of [[LOGS, 403], ["/billing/greet", 403], ["/shop/greet", 200]] as const) {
      expect(await statusFrom("installed", path), path).toBe(status);
    }
  },
);

test("a proxy that forwards to the whole gateway without a token is a warning in the log and in health", async () => {
  const problems = async () => JSON.parse((await gateway.node.cell(["health", "--json"])).stdout).problems as string[];
  const forwarded = { "x-forwarded-for": "203.0.113.9" };
  expect(await ownStatus("/greet", { ...forwarded, host: "shop" })).toBe(200);
  expect(await ownStatus("/metrics", { ...forwarded, authorization: `Bearer ${await gateway.token("--observe")}` }))
    .toBe(200);
  expect((await problems()).filter((line) => line.startsWith("gateway:"))).toEqual([]);
  expect(await ownStatus("/metrics", forwarded)).toBe(200);
  await until(() => gateway.running.stderr.includes("warn: a proxy forwards"), "the warning in the log");
  await until(
    async () => (await problems()).some((line) => line.startsWith("gateway: a proxy forwards")),
    "the warning in health",
  );
});

test("the Host of a service with the node's name reaches nothing else when the service is stopped or removed", async () => {
  const headers = { host: "shop" };
  await gateway.node.ok(["stop", "shop"]);
  expect(await ownStatus("/greet", headers)).toBe(503);
  await gateway.node.ok(["rm", "shop"]);
  await until(async () => await ownStatus("/greet", headers) === 404, "the service to be gone");
  for (const path of ["/plain/status", "/metrics", LOGS]) expect(await ownStatus(path, headers), path).toBe(404);
});
