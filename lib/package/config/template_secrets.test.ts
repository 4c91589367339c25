import { expect, test } from "bun:test";
import { parseServiceConfig, type ServiceConfig } from "./service_config.ts";

function parse(variables: string): ServiceConfig {
  return parseServiceConfig("cell.toml", `[cell]\nuses = ["my-db"]\nsecrets = ["A"]\n[cell.env]\n${variables}`);
}

test("a template requires its secrets, and a plain value stays literal", () => {
  expect(parse('URL = { template = "${A}${B}${USER}${MY_DB_PORT}$${C}" }\nUSER = "${D}"'))
    .toMatchObject({ secrets: ["A", "B"], env: { USER: "${D}" } });
});

test.each([
  ['X = { template = "${A:-b}" }', "X: expected ${NAME} at character 1"],
  ['X = { template = "${X}" }', "X: it refers to itself"],
  ['X = { template = "${PORT}" }', "X: a template takes secrets"],
  ['X = { template = "${Y}" }\nY = { template = "" }', "X: a template takes secrets"],
  ["X = { template = 1 }", "X: expected text, found a table. A template is written as"],
  ['PATH = { template = "${A}" }', "PATH: Cell itself reads"],
])("%j is refused with its line", (variables, message) => {
  expect(() => parse(variables)).toThrow(`cell.toml:5: [cell.env] ${message}`);
});
