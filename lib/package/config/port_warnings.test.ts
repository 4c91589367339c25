import { expect, test } from "bun:test";
import { portWarnings } from "./port_warnings.ts";
import { parseServiceConfig } from "./service_config.ts";

test.each([
  ['image = "gitea"\nports = { 22 = 22 }', []],
  ['image = "gitea"\nports = { 22 = 22 }\naccess = { allow = ["gate*"] }', []],
  ['image = "gitea"\nports = { 22 = 22 }\naccess = { allow = ["shop"] }', ['allow lacks "gateway"']],
  ['ports = { 22 = "{port}" }', []],
  ["ports = { 22 = 22 }", ["cannot run on a public node"]],
])("%j is warned of %j", (text, expected) => {
  const config = parseServiceConfig("cell.toml", `[cell]\n${text}`);
  expect(portWarnings("git", config, [22])).toEqual(expected.map((part) => expect.stringContaining(part)));
  expect(portWarnings("git", config, [])).toEqual([]);
});
