import { expect, test } from "bun:test";
import type { ProgramSettings } from "../../service/proxy_protocol/mod.ts";
import { commandWarnings, programSettings } from "./program_settings.ts";
import { parseServiceConfig } from "./service_config.ts";

const settingsOf = (text: string): ProgramSettings => programSettings(parseServiceConfig("cell.toml", text));

test("a file without the tables has no settings, and an empty table counts", () => {
  expect(parseServiceConfig("cell.toml", "[cell]").settings).toBeUndefined();
  expect(settingsOf("[cell]")).toEqual({ stopSignal: "SIGTERM", uses: [], isTcp: false });
  expect(settingsOf("[cell.http]").http).toEqual({ hosts: [], path: "/", spa: false });
  expect(settingsOf("[cell.tcp]").isTcp).toBe(true);
});

test("other spellings mean the same", () => {
  const { http, ...program } = settingsOf(`[cell]
command = ["redis-server", "--port", 0]
stop_signal = "int"
uses = "pg"
[cell.http]
hosts = ["HTTPS://Shop.Example.com/", "shop.example.com.", "*.Bücher.example"]
path = "café/"
health = "up?full=1"
static = "./dist/"`);
  expect(program).toEqual({
    command: ["redis-server", "--port", "0"],
    stopSignal: "SIGINT",
    uses: ["pg"],
    isTcp: false,
  });
  expect(http).toEqual({
    hosts: ["shop.example.com", "*.xn--bcher-kva.example"],
    path: "/caf%C3%A9",
    health: "/up?full=1",
    static: "dist",
    spa: false,
  });
});

test.each([
  ['[cell]\ncommand = "python3 app.py"', 'Write ["python3", "app.py"]'],
  ['[cell]\ncommand = "app --port $PORT"', 'Write ["sh", "-c", "app --port $PORT"]'],
  ["[cell]\ncommand = []", "expected a list of words"],
  ['[cell]\ncommand = ["a"]\nentry = "b.ts"', "has both"],
  ["[cell.http]\n[cell.tcp]", "has both"],
  ["[cell.tcp]\nport = 5432", "a table without keys"],
  ['[cell.http]\nhosts = ["shop.example.com:8080"]', "hosts: expected"],
  ['[cell.http]\nhosts = ["LocalHost"]', "the gateway needs the name localhost"],
  ['[cell.http]\nhosts = ["127.1"]', "the gateway needs the name 127.0.0.1"],
  ['[cell.http]\nhosts = ["*.service.cell"]', "the gateway needs the name"],
  ['[cell.http]\nhosts = ["*"]', "hosts: expected"],
  ['[cell.http]\nstatic = "../dist"', "within the service's folder"],
  ["[cell.http]\nspa = true", 'static = "dist"'],
  ['[cell.http]\npath = "/api"\nmethods = "/apiary"', "a path below /api"],
])("%j is refused", (text, message) => {
  expect(() => settingsOf(text)).toThrow(message);
});

test("a dependency may still be called http or tcp", () => {
  const table = `{ authority = "ed25519:${"ab".repeat(32)}" }`;
  const config = parseServiceConfig("cell.toml", `[cell]\nhttp = ${table}\ntcp = ${table}`);
  expect(Object.keys(config.dependencies!)).toEqual(["http", "tcp"]);
  expect(config.settings).toBeUndefined();
});

test.each([
  ['["app", "{port}"]', ["Add [cell.http] or [cell.tcp]"]],
  ['["app", "{port}"]\n[cell.tcp]', []],
  ['["app", "--bind=$HOST:${PORT}"]\n[cell.http]', ["Write {host}", "Write {port}"]],
  ['["app", "$PORTAL"]\n[cell.http]', []],
  ['["/bin/sh", "-c", "app $PORT"]\n[cell.http]', []],
])("the command %j gets the warnings %j", (text, expected) => {
  expect(commandWarnings(parseServiceConfig("cell.toml", `[cell]\ncommand = ${text}`)))
    .toEqual(expected.map((part) => expect.stringContaining(part)));
});

test('"{port}" in [cell.ports] implies [cell.tcp], except beside [cell.http]', () => {
  const table = '[cell.ports]\n2222 = "22"\n1883 = "{port}"';
  expect(settingsOf(table)).toMatchObject({ isTcp: true, ports: { 2222: 22, 1883: "{port}" } });
  expect(settingsOf(`[cell.http]\n${table}`).isTcp).toBe(false);
  expect(settingsOf("[cell.ports]")).toEqual(settingsOf("[cell]"));
});

test.each([
  ['"53/udp" = 53', "no UDP"],
  ["ssh = 22", "the key is the public port"],
  ["022 = 22", "the key is the public port"],
  ["65536 = 22", "the key is the public port"],
  ["22 = 0", "expected the program's port"],
  ['22 = "$PORT"', 'or "{port}"'],
  ['22 = 22\n[cell]\ncommand = ["x"]\ncron = "@daily"', "it has no [cell.ports]"],
])("[cell.ports] refuses %j", (line, why) => {
  expect(() => settingsOf(`[cell.ports]\n${line}`)).toThrow(why);
});
