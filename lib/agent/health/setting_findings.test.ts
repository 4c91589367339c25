import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { initHome, nodeFile } from "../../host/home/mod.ts";
import { packRole } from "../../package/mod.ts";
import schema from "../../gateway/role_schema.json";
import { TestHome } from "../../service/testing/mod.ts";
import type { LocalServices } from "../services/mod.ts";
import { assertNetworkStarts, deployedGateways, type Running, settingFindings } from "./setting_findings.ts";

const PROXY = '[gateway]\ntrusted_proxies = ["127.0.0.1"]\ntokens = false';
const ALL_OFF = "[gateway]\nhttp = false\nconsul = false\ndns = false";
const FOREIGN_HTTP = '[gateway]\nhttp = "203.0.113.9:80"';

async function textsFor(toml: string, running: Partial<Running> = {}): Promise<string[]> {
  await using _home = new TestHome();
  initHome();
  writeFileSync(nodeFile(), `[node]\nid = "pi"\n${toml}\n`);
  const findings = await settingFindings(nodeFile(), { isNetworkOn: true, gateways: [], ofGateway: [], ...running });
  return findings.map(({ text }) => text);
}

test.each([
  ["[gateway", /the agent will fail.*node\.toml/],
  ['heartbeat = "1ms"', /the agent will fail.*heartbeat/],
  ["[gateway]\norigin = []", /the agent will fail.*Did you mean origins/],
  ['[network]\nhost = "203.0.113.9"', /the network will fail.*no address of this machine/],
  ["[network]\nport = 9000\ngossip_port = 9000", /the network will fail.*both 9000/],
  [PROXY, /the gateway will fail.*tokens = false/],
  ["[gateway]\npublic = true\npublic_https = 80", /the gateway will fail.*both have the port 80/],
  ["[gateway]\nconsul = 8080", /http or consul of the gateway will fail.*both have the port 8080/],
  [FOREIGN_HTTP, /http of the gateway will fail/],
])("%j is a finding before any restart", async (toml, text) => {
  expect(await textsFor(toml)).toEqual([expect.stringMatching(text)]);
});

test.each(["", "[gateway]", PROXY.replace("false", "true"), ALL_OFF, "[network]\nport = 0\ngossip_port = 0"])(
  "%j is no finding",
  async (toml) => expect(await textsFor(toml)).toEqual([]),
);

test("a gateway that a command has deployed is checked with its name and options", async () => {
  expect(await textsFor(PROXY, { gateways: [{ name: "gateway", env: { GATEWAY_TOKENS: "true" } }] })).toEqual([]);
  expect(await textsFor(ALL_OFF, { gateways: [{ name: "gateway", env: {} }] }))
    .toEqual([expect.stringContaining("all false")]);
  expect(await textsFor("[gateway]\npublic = true", { gateways: [{ name: "inner", env: {} }] }))
    .toEqual([expect.stringContaining("the gateway inner will fail")]);
});

test("the options of a kept gateway count, although they are sealed", async () => {
  await using _home = new TestHome();
  initHome();
  const { sha256 } = packRole({ role: "gateway", schema: schema as never, swap: "after" });
  const env = { GATEWAY_TOKENS: "true" };
  const local = {
    supervisor: { deployed: { all: () => [{ name: "gateway", releases: [{ package: sha256, env: {} }] }] } },
    sealed: { variablesOf: () => Promise.resolve(env) },
  } as unknown as LocalServices;
  expect(await deployedGateways(local)).toEqual([{ name: "gateway", env }]);
});

test.each([
  '[gateway]\nacme_url = "https://me:s3cr3t@ca.test"',
  '[network]\nseeds = ["s3cr3t token"]',
  "[network]\ntoken = s3cr3t",
])("the finding about %j has the line, and not the value", async (toml) => {
  const [text] = await textsFor(toml);
  expect(text).toContain("node.toml:4");
  expect(text).not.toContain("s3cr3t");
});

test("a listener that is closed already is not reported twice", async () => {
  const closed = { code: "listener-closed", service: "gateway", subject: "http", text: "" };
  expect(await textsFor(FOREIGN_HTTP, { ofGateway: [closed] })).toEqual([]);
  expect(await textsFor("[gateway]\nconsul = 8080", { ofGateway: [closed] })).toEqual([]);
});

test.each([
  ["public = true\nhttp = 80", process.platform === "linux"],
  ['http = "0.0.0.0:8600"', process.platform === "linux"],
  ['http = "0.0.0.0:9000"\nconsul = "[::1]:9000"', false],
  ['consul = "127.0.0.2:8080"', false],
  ["http = 0\nconsul = 0", false],
])("the listeners of %j collide: %p", async (keys, collide) => {
  expect(await textsFor(`[gateway]\n${keys}`)).toHaveLength(Number(collide));
});

test("a restart is refused if the network would not come back", async () => {
  await using _home = new TestHome();
  const { network } = initHome();
  await assertNetworkStarts("restarting", network);
  await expect(assertNetworkStarts("restarting", { ...network, port: 9000, gossipPort: 9000 }))
    .rejects.toMatchObject({ code: "FAILED_PRECONDITION", message: expect.stringContaining("both 9000") });
});
