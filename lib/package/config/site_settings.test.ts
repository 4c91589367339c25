import { expect, test } from "bun:test";
import { withImageDefaults } from "./image_defaults.ts";
import { programSettings } from "./program_settings.ts";
import { parseServiceConfig } from "./service_config.ts";

test.each([
  ['http.redirect_from = ["b.example"]', "the first name in hosts"],
  ['http = { hosts = ["*.a.example"], redirect_from = ["b.example"] }', "the first name in hosts"],
  ['http = { hosts = ["a.example"], redirect_from = ["A.example"] }', "a.example is in hosts too"],
  ['http.password = "open sesame"', "the name of a secret"],
  ['http.password = "WORD"\nports.8000 = "{port}"', "port 8000 of [cell.ports] leads to the site"],
  ['http.password = "WORD"\npublic = true', "other clusters"],
  ['http.allow_from = ["192.168.0.0/33"]', "addresses or ranges"],
  ['http.allow_from = ["office.example"]', "addresses or ranges"],
  ['http.allow_from = [""]', "addresses or ranges"],
  ['http.allow_from = []\nports.8000 = "{port}"', "leads to the site without its allow_from"],
  ['http.allow_from = ["10.0.0.0/8"]\npublic = true', "other clusters"],
])("%j is refused", (text, why) => {
  expect(() => parseServiceConfig("cell.toml", `[cell]\n${text}`)).toThrow(why);
});

test("a public port may not lead to the port that a protected image exposes", () => {
  const config = parseServiceConfig("cell.toml", '[cell]\nimage = "nginx"\nhttp.password = "WORD"\nports.8000 = 80');
  expect(() => withImageDefaults(config, { volumes: [], ports: [80] })).toThrow("without its password");
  expect(withImageDefaults(config, { volumes: [], ports: [81] }).warnings).toEqual([]);
});

test("a stage of a private site is private", () => {
  const config = parseServiceConfig("cell.toml", '[cell.http]\nallow_from = "10.0.0.0/8"', { name: "a", shared: [] });
  expect(programSettings(config).http?.allowFrom).toEqual(["10.0.0.0/8"]);
});

test("a stage inherits the password, and cannot have production's redirects", () => {
  const text = '[cell.http]\nhosts = ["a.example"]\nredirect_from = ["b.example"]\npassword = "WORD"';
  const stage = { name: "test", shared: [] };
  const { http } = programSettings(parseServiceConfig("cell.toml", text, stage));
  expect([http?.password, http?.redirectFrom]).toEqual(["WORD", undefined]);
  const overrides = { http: { hosts: ["b.example"] } };
  expect(() => parseServiceConfig("cell.toml", text, { ...stage, overrides })).toThrow("belongs to production");
});

test.each([
  ['X-A = "a\\r\\nSet-Cookie: b"', "one line of ASCII"],
  ['X-A = """\na\n"""', "one line of ASCII"],
  ['X-A = "\\u0000"', "one line of ASCII"],
  ['X-A = "\\u010d\\u010a"', "one line of ASCII"],
  ["X-A = false", '"" to remove'],
  ['X-A = ["a"]', "found a list"],
  ['"X-A: b\\r\\nX-B" = "c"', "the name of a header"],
  ['"X-A:" = "b"', "without a colon"],
  ['"" = "b"', "the name of a header"],
  ['"\\u212Aeep" = "b"', "the name of a header"],
  ['X-A = "a"\nx-a = "b"', "twice"],
  [`X-A = "${"a".repeat(4096)}"`, "at most 4096 bytes"],
  ['password = "WORD"', "this is a key of [cell.http]"],
  ['allow_from = ["10.0.0.0/8"]', "this is a key of [cell.http]"],
  ['Set-Cookie = "banner=1"', "would break logins"],
  ...["Content-Length", "TRANSFER-ENCODING", "connection", "Upgrade", "Content-Encoding", "Sec-WebSocket-Accept"]
    .map((name) => [`${name} = ""`, "frames the message"]),
])("the header %j is refused", (text, why) => {
  expect(() => parseServiceConfig("cell.toml", `[cell.http.headers]\n${text}`)).toThrow(why);
});

test("allow_from does not admit all of IPv4 through a range of IPv6", () => {
  const parse = (list: string): unknown => parseServiceConfig("cell.toml", `[cell.http]\nallow_from = [${list}]`);
  for (const list of ['"::/0"', '"10.0.0.0/8", "0::/64"']) expect(() => parse(list)).toThrow("admits all of IPv4 too");
  for (const list of ['"0.0.0.0/0", "::/0"', '"2000::/3", "::1/128"']) expect(() => parse(list)).not.toThrow();
});
