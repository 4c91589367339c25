import { expect, test } from "bun:test";
import { dataSettings } from "./data_settings.ts";
import { programSettings } from "./program_settings.ts";
import { parseServiceConfig } from "./service_config.ts";
import { type BuildStage, droppedWritablePaths, fullAccessList, stagedServiceName } from "./stage_config.ts";

const STAGE = { name: "pr-17", shared: ["mailer"] };
const TEXT = `[cell]
public = true
env = { A = "1", B = "2" }
http = { hosts = ["shop.example.com"], path = "/shop" }
data = { backup = "s3://bucket/shop" }
`;

const staged = (overrides?: BuildStage["overrides"]) => parseServiceConfig("cell.toml", TEXT, { ...STAGE, overrides });

test("a stage inherits neither hosts, nor the backup, nor public", () => {
  const config = staged();
  expect(programSettings(config).http).toMatchObject({ hosts: [], path: "/shop" });
  expect([dataSettings(config)!.backup, config.isPublic]).toEqual([undefined, undefined]);
});

test("a stage inherits no writable path of the machine, and can have its own", () => {
  const capsidOf = (line: string, overrides?: BuildStage["overrides"]) =>
    parseServiceConfig("cell.toml", `[cell.capsid]\nread = ["/srv/fonts"]\n${line}`, { ...STAGE, overrides }).capsid!;
  const line = 'write = ["/srv/uploads"]';
  expect(capsidOf(line)).toMatchObject({ read: ["/srv/fonts"], write: [] });
  expect(capsidOf('sandbox = "off"').sandbox).toBe("auto");
  const own = capsidOf(line, { capsid: { write: ["/srv/preview"] } });
  expect(own.write).toEqual(["/srv/preview"]);
  const production = { ...own, write: ["/srv/uploads"] };
  expect(droppedWritablePaths(production, capsidOf(line))).toEqual([expect.stringContaining("lacks /srv/uploads")]);
  expect(droppedWritablePaths(production, own)).toEqual([]);
});

test("overrides merge into tables", () => {
  const config = staged({ env: { B: "3" }, http: { hosts: ["pr.example.com"] } });
  expect(config.env).toEqual({ A: "1", B: "3" });
  expect(programSettings(config).http).toMatchObject({ hosts: ["pr.example.com"], path: "/shop" });
});

test("a stage cannot name production's host or backup", () => {
  expect(() => staged({ http: { hosts: ["shop.example.com"] } })).toThrow("belongs to production");
  expect(() => staged({ data: { backup: "s3://bucket/shop/" } })).toThrow("belongs to production");
});

test("an access list names the callers of the stage", () => {
  const unchanged = ["cell", "gateway", "mailer", "ops-*"];
  expect(fullAccessList(["web", ...unchanged], { stage: STAGE })).toEqual(["web--pr-17", ...unchanged]);
});

test("a stage refuses a name that is too long, shared, or Cell's own", () => {
  expect(() => stagedServiceName("a".repeat(57), STAGE)).toThrow("would have 64 characters");
  expect(() => stagedServiceName("mailer", STAGE)).toThrow("[app] shared");
  expect(() => stagedServiceName("gateway", STAGE)).toThrow("Cell's own service");
});

test("with a prefix, a shared service admits the stages of its own application only", () => {
  const app = { name: "blog", prefixed: ["web"] };
  expect(fullAccessList(["web--*", "web--qa", "ops--*"], { app })).toEqual(["blog-web--*", "blog-web--qa", "ops--*"]);
});

test("a stage has only the public ports of its own table, and keeps $PORT", () => {
  const settingsWith = (ports: Record<number, string>) =>
    programSettings(
      parseServiceConfig("cell.toml", '[cell.ports]\n1883 = "{port}"', { ...STAGE, overrides: { ports } }),
    );
  expect(settingsWith({})).toEqual({ stopSignal: "SIGTERM", uses: [], isTcp: true });
  expect(settingsWith({ 1884: "{port}" }).ports).toEqual({ 1884: "{port}" });
  expect(() => settingsWith({ 1883: "{port}" })).toThrow("port 1883 belongs to production");
});

test.each<[object, string[] | undefined]>([
  [{ hosts: ["pr.example.com"] }, []],
  [{}, ["127.0.0.1", "::1"]],
  [{ allow_from: ["10.0.0.0/8"] }, ["10.0.0.0/8"]],
  [{ password: "PREVIEW_PASSWORD" }, undefined],
])("a stage with production's data and the site %j admits %j", (http, admitted) => {
  const config = parseServiceConfig("cell.toml", TEXT, { ...STAGE, overrides: { http }, isPrivate: true });
  expect(programSettings(config).http!.allowFrom).toEqual(admitted);
});
