/** A gateway without settings answers only published hosts and probes, until `cell dashboard` hands out a token. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { chmodSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../lib/base/mod.ts";
import type { Status } from "../../lib/gateway/role_api.ts";
import { TestCluster, until } from "../harness/mod.ts";
import { FREE_PORTS } from "./test_gateway.ts";

setDefaultTimeout(120_000);

const cluster = await TestCluster.start({ pi: {} });
const pi = cluster.node("pi");
let status: Status;

beforeAll(async () => {
  expect((await pi.cell(["dashboard"])).stderr).toContain("Start one with: cell deploy gateway");
  await pi.ok(["deploy", "gateway", "--observe=0s", ...FREE_PORTS]);
  status = await pi.call<Status>("gateway", "status");
  await pi.deploy("stock", "export const count = (): number => 7;");
});
afterAll(() => cluster[Symbol.asyncDispose]());

async function statusAt(path: string, headers: Record<string, string> = {}, method = "GET"): Promise<number> {
  return (await fetch(`http://${status.http}${path}`, { method, headers })).status;
}

test("loopback gets no method, log, metric or catalog without a token", async () => {
  expect(await statusAt("/stock/count", {}, "POST")).toBe(401);
  // The gateway refuses a Host with 403 until the agent has told it of that service.
  await until(async () => await statusAt("/count", { host: "stock" }, "POST") === 401, "the gateway to know stock");
  for (const path of ["/metrics", "/openapi.json", "/sd/prometheus", "/_cell/live", "/_cell/logs", "/_cell/traces"]) {
    expect(await statusAt(path), path).toBe(401);
  }
  expect((await fetch(`http://${status.consul}/v1/catalog/services`)).status).toBe(401);
  expect([await statusAt("/healthz"), await statusAt("/readyz")]).toEqual([200, 200]);
});

test("a site is open only at its hosts, and a deploy can still try its internal name", async () => {
  pi.write("wiki/index.html", "pages");
  const { stderr } = await pi.ok(["deploy", "wiki", "--observe=0s"]);
  expect(stderr).toContain("That name needs a gateway token");
  expect(stderr).toMatch(/GET http:\/\/wiki.localhost:\d+\/: 200/);
  expect(await pi.json<object[]>(["gateway", "token", "ls", "--json"])).toEqual([]);
  expect(await statusAt("/", { host: "wiki.localhost" })).toBe(401);

  pi.write("wiki/cell.toml", '[cell.http]\nstatic = "."\nhosts = ["wiki.localhost"]\n');
  await pi.ok(["deploy", "wiki", "--observe=0s"]);
  await until(async () => await statusAt("/", { host: "wiki.localhost" }) === 200, "the published name");
  await until(async () => await statusAt("/", { host: "wiki" }) === 401, "the gateway to know wiki");
});

test("cell dashboard gives the browser a link whose token observes, calls and expires", async () => {
  const opened = join(pi.folder, "opened");
  pi.write("browser", `#!/bin/sh\necho "$1" > ${opened}\n`);
  chmodSync(join(pi.folder, "browser"), 0o755);
  const { stdout } = await pi.ok(["dashboard"], { env: { BROWSER: join(pi.folder, "browser") } });
  await until(() => orElse(() => readFileSync(opened, "utf8"), "") === stdout, "the browser to get the link");
  const link = new URL(stdout);
  expect(link.host).toBe(status.http!);
  const headers = { authorization: `Bearer ${link.searchParams.get("token")}` };
  expect([await statusAt("/metrics", headers), await statusAt("/stock/count", headers, "POST")]).toEqual([200, 200]);
  const { expiresAt } = await pi.json<{ expiresAt: string }>(["dashboard", "--json"]);
  expect(Date.parse(expiresAt) - Date.now()).toBeWithin(0, 3_600_001);
});
