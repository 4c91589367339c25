import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { makeTemporaryFolder } from "../../host/sys/mod.ts";
import { serviceSource } from "../../package/mod.ts";
import { appAround, assertOwnHosts, isAppFolder, overridesOf, readApp, readAppName } from "./mod.ts";

const root = makeTemporaryFolder("cell-app-");
afterAll(() => rmSync(root, { recursive: true }));

function shop(files: Record<string, string>): string {
  const folder = join(mkdtempSync(join(root, "case-")), "shop");
  for (const [path, text] of Object.entries({ "cell.toml": "[app]\n", ...files })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true, mode: 0o700 });
    writeFileSync(join(folder, path), text, { mode: 0o600 });
  }
  return folder;
}

test("the search skips packages, dot folders, other applications, a service's own folders and link loops", () => {
  const folders = ["web", "web/dist", "parts/orders", "node_modules/one", ".cell/two", "blog/posts", "../mailer"];
  const folder = shop({
    ...Object.fromEntries(folders.map((path) => [`${path}/cell.toml`, ""])),
    "blog/cell.toml": "[app]",
  });
  const links = { "parts/up": "..", "parts/here": ".", loop: "loop", alias: "web", mailer: "../mailer" };
  for (const [path, target] of Object.entries(links)) symlinkSync(target, join(folder, path));
  const { name, services } = readApp(folder);
  expect([name, ...services.map(({ name }) => name)]).toEqual(["shop", "mailer", "orders", "web"]);
});

test("two services of one name, or none at all, are refused, and the application's name can still be read", () => {
  const folder = shop({ "a/web/cell.toml": "", "b/cell.toml": '[cell]\nname = "web"' });
  expect(() => readApp(folder)).toThrow("the services in a/web and b are both named web");
  expect(readAppName(folder)).toBe("shop");
  expect(() => readApp(shop({}))).toThrow("it has no service");
});

test.each([
  ['[stage.qa.web.http]\nhost = ["a.example"]', /cell.toml:3: \[stage.qa.web.http\] host: there is no such key.*hosts/],
  ["[stage.qa.web.cluster]\nkeep = -1", /cell.toml:3: .*keep: expected/],
  ["[stage.qa.wep]", /no such service.*web/],
  ['[stage.qa.web]\nname = "www"', /cannot rename/],
  ["[stage.production.web]", /production is not a stage/],
  ['[stage."pr-**".web]', /cell.toml:2: .*with one \*/],
  ['[stage."pr-*".web.data]\nbackup = "s3://bucket/web"', /cannot share a backup/],
  [`name = "${"a".repeat(60)}"\nprefix = true`, /cell.toml:3: .*the limit is 63/],
  ["[cell]", /An application is no service/],
  ["name = ", /cell.toml:2: it is not TOML/],
])("the mistake %j is named with its place", (text, error) => {
  const folder = shop({ "cell.toml": `[app]\n${text}`, "web/cell.toml": "" });
  expect(isAppFolder(folder)).toBe(true);
  expect(() => readApp(folder)).toThrow(error);
});

test("a stage cannot name the host of another service in production", () => {
  const hosts = 'hosts = ["shop.example"]';
  const folder = shop({
    "cell.toml": `[app]\n[stage.qa.api.http]\n${hosts}`,
    "api/cell.toml": "",
    "web/cell.toml": `[cell.http]\n${hosts}`,
  });
  expect(() => readApp(folder)).toThrow("shop.example belongs to production");
});

test("the tables of a stage come as they are written", () => {
  const folder = shop({ "cell.toml": "[app]\n[stage.17.web.routing.orders]\nattempts = 1", "web/cell.toml": "" });
  expect(readApp(folder).stages).toEqual({ 17: { web: { routing: { orders: { attempts: 1 } } } } });
});

test("an application's folder is no service, and a script in it has no settings", () => {
  const folder = shop({ "seed.ts": "" });
  expect(() => serviceSource(folder, undefined)).toThrow("is an application");
  expect(serviceSource(join(folder, "seed.ts"), undefined).hasConfig).toBe(false);
});

test("a stage's own table wins over a pattern, and a longer pattern over a shorter one", () => {
  const tables = `[stage]
pr-1.web.env = { A = "own" }
"pr-*".web.env = { A = "pr", B = "pr" }
"*".web.env = { B = "all", C = "all" }`;
  const { stages } = readApp(shop({ "cell.toml": `[app]\n${tables}`, "web/cell.toml": "" }));
  expect(overridesOf(stages, "pr-1", "web")).toEqual({ env: { A: "own", B: "pr", C: "all" } });
  expect(overridesOf(stages, "my-pr-1", "web")).toEqual({ env: { B: "all", C: "all" } });
});

test("a faulty sibling does not hide a service's application, and a prefix must be unambiguous", () => {
  const files = { "web/cell.toml": "", "shop-web/cell.toml": "" };
  expect(appAround(join(shop({ ...files, "bad/cell.toml": "=" }), "web"))).toEqual({ name: "shop", prefixed: [] });
  expect(() => appAround(shop({ ...files, "cell.toml": "[app]\nprefix = true" }))).toThrow("shop-web would mean two");
});

test("a checkout whose folder gives no name is in no application, unless it needs the name as a prefix", () => {
  const checkout = (text: string): string => join(shop({ "20261231/cell.toml": text }), "20261231");
  expect(appAround(checkout("[app]"))).toBeUndefined();
  expect(() => appAround(checkout("[app]\nprefix = true"))).toThrow("is not valid");
});

test("{stage} gives each stage hosts of its own, and never one of production", () => {
  const tables = `[stage."*".web.http]
hosts = ["{stage}.example.com", "*.{Stage}.example.com"]
redirect_from = "www-{stage}.example.com"`;
  const files = { "cell.toml": `[app]\n${tables}`, "web/cell.toml": "" };
  const { stages, hosts } = readApp(shop({ ...files, "api/cell.toml": '[cell.http]\nhosts = "API.example.com"' }));
  for (const stage of ["pr-1", "pr-2"]) {
    const overrides = overridesOf(stages, stage, "web");
    expect(overrides["http"]).toEqual({
      hosts: [`${stage}.example.com`, `*.${stage}.example.com`],
      redirect_from: [`www-${stage}.example.com`],
    });
    expect(() => assertOwnHosts(stage, overrides, hosts)).not.toThrow();
  }
  expect(() => assertOwnHosts("api", overridesOf(stages, "api", "web"), hosts))
    .toThrow("the stage api would get api.example.com of production");
});

test("a stage's header replaces one in another letter case, and may have {stage}", () => {
  const tables = '[stage."*".web.http.headers]\nX-Stage = "any"\n[stage."pr-*".web.http.headers]\nx-stage = "{stage}"';
  const { stages } = readApp(shop({ "cell.toml": `[app]\n${tables}`, "web/cell.toml": "" }));
  expect(overridesOf(stages, "pr-1", "web")).toEqual({ http: { headers: { "x-stage": "pr-1" } } });
});

test("a wrong host with {stage} is refused before any stage exists, as is {stage} in production", () => {
  const wrong = { "cell.toml": '[app]\n[stage."pr-*".web.http]\nhosts = ["{stage}..com"]', "web/cell.toml": "" };
  expect(() => readApp(shop(wrong))).toThrow("cell.toml:3");
  const inProduction = { "web/cell.toml": '[cell.http]\nhosts = ["{stage}.example.com"]' };
  expect(() => readApp(shop(inProduction))).toThrow("{stage} works only in a table of the application");
});
