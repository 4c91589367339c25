import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { GATEWAY_DEFAULTS, type GatewaySettings, initHome } from "../../host/home/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { gatewaySettings } from "./gateway_settings.ts";
import { Listeners } from "../context/listeners.ts";

async function tableOf(text: string): Promise<GatewaySettings | undefined> {
  await using _home = new TestHome();
  writeFileSync(join(initHome().home, "node.toml"), `[node]\nid = "pi"\n${text}`);
  return initHome().gateway;
}

test.each([
  ["9000", "127.0.0.1", 9000],
  [":9000", "127.0.0.1", 9000],
  ["LocalHost:9000", "127.0.0.1", 9000],
  ["http://127.0.0.1:9000/", "127.0.0.1", 9000],
  ["0.0.0.0", "0.0.0.0", 8080],
  ["[::]:0", "::", 0],
  ["::1", "::1", 8080],
])("the address %s is read; without a host it is loopback", (text, host, port) => {
  expect(gatewaySettings({ GATEWAY_HTTP: text }).http).toEqual({ host, port });
});

test("the gateway is off without its table, and options win over the table", async () => {
  expect(await tableOf("")).toBeUndefined();
  expect(await tableOf("[gateway]")).toEqual(GATEWAY_DEFAULTS);
  const table = await tableOf(
    '[gateway]\nhttp = 9000\ndns = false\norigins = "HTTPS://App.example.com:443/"\ntokens = true',
  );
  expect(gatewaySettings({ GATEWAY_CONSUL: "false", GATEWAY_HOSTS: "A.example.com,b:80" }, table)).toEqual({
    ...GATEWAY_DEFAULTS,
    http: { host: "127.0.0.1", port: 9000 },
    consul: false,
    dns: false,
    hosts: ["a.example.com", "b"],
    origins: ["https://app.example.com"],
    trustedProxies: [],
    tokens: true,
  });
});

test("a wrong setting is refused with its name and what is expected", async () => {
  await expect(tableOf('[gateway]\nhttp = "example.com:80"')).rejects.toThrow(
    "node.toml:4: [gateway] http: expected an IP address",
  );
  await expect(tableOf("[gateway]\norigin = []")).rejects.toThrow("Did you mean origins?");
  for (const origin of ["*", "https://*.example.com", "example.com", "https://example.com/app"]) {
    expect(() => gatewaySettings({ GATEWAY_ORIGINS: origin })).toThrow("--origins (GATEWAY_ORIGINS): expected");
  }
  expect(() => gatewaySettings({ GATEWAY_DNS: "70000" })).toThrow("--dns");
});

test("an address that other machines reach is a warning; a gateway without any listener fails", async () => {
  const listeners = new Listeners(gatewaySettings({ GATEWAY_HTTP: "192.0.2.7" }), () => {});
  expect(() => listeners.assertAny()).toThrow("starting the gateway");
  for (const name of ["http", "consul"] as const) await listeners.open(name, ({ port }) => ({ port, close: () => {} }));
  expect(listeners.warnings).toEqual([
    expect.stringContaining("http at 192.0.2.7:8080 is open to other machines and has no TLS"),
  ]);
});

test("a gateway on loopback takes trusted proxies only together with tokens", () => {
  const env = { GATEWAY_TRUSTED_PROXIES: "127.0.0.1, 10.0.0.0/8" };
  expect(() => gatewaySettings({ ...env, GATEWAY_TOKENS: "false" })).toThrow("Add --tokens");
  expect(gatewaySettings(env).trustedProxies).toEqual(["127.0.0.1", "10.0.0.0/8"]);
  expect(() => gatewaySettings({ GATEWAY_TRUSTED_PROXIES: "10.0.0.0/33" })).toThrow("--trusted-proxies");
});

test("a public port without an address is open at all addresses", async () => {
  const table = await tableOf('[gateway]\npublic = true\npublic_http = 8080\nacme_email = " MAILTO:me@example.com"');
  expect(gatewaySettings({ GATEWAY_PUBLIC_HTTPS: "127.0.0.1", GATEWAY_ACME_CA: "/my roots, old.pem" }, table))
    .toMatchObject({
      isPublic: true,
      publicHttp: { host: "::", port: 8080 },
      publicHttps: { host: "127.0.0.1", port: 443 },
      acmeEmail: "me@example.com",
      acmeCa: "/my roots, old.pem",
    });
});

test.each([["PUBLIC_HTTP", "false"], ["PUBLIC_HTTPS", "70000"], ["PUBLIC_RATE", "fast"], [
  "ACME_URL",
  "http://ca.test/",
], ["ACME_EMAIL", "me"]])(
  "GATEWAY_%s=%s is refused",
  (name, value) => expect(() => gatewaySettings({ [`GATEWAY_${name}`]: value })).toThrow(name),
);

test("the public listeners need two ports", () => {
  expect(() => gatewaySettings({ GATEWAY_PUBLIC: "true", GATEWAY_PUBLIC_HTTPS: "80" })).toThrow(
    "both have the port 80",
  );
});
