import { expect, test } from "bun:test";
import { DockerIgnore } from "./docker_ignore.ts";

const PATHS = [".env", "a.log", "src/a.log", "src/.env", "node_modules/x/y", "tmp/a", "tmp/.keep", "{a}"];

test.each([
  [".env\n*.log", [".env", "a.log"]],
  ["\ufeff# notes\r\n /.env \r\n\r\n./node_modules/\r\n", [".env", "node_modules/x/y"]],
  ["**/.env", [".env", "src/.env"]],
  ["**.log", ["a.log", "src/a.log"]],
  ["/tmp/*\n!/tmp/.keep", ["tmp/a"]],
  ["*\n!src\n!node_modules\nsrc/*.lo?", [".env", "a.log", "src/a.log", "tmp/a", "tmp/.keep", "{a}"]],
  ["[a-c].log\n[^a-z]env\n{a}", [".env", "a.log", "{a}"]],
])("%j ignores %j", (text, ignored) => {
  expect(PATHS.filter((path) => new DockerIgnore(text).ignores(path))).toEqual(ignored);
});

test("an ignored folder is entered only for an exception that may lie in it", () => {
  const rules = ["!tmp/.keep", "!README.md", "!*.md", "!**/*.md"].map((line) => new DockerIgnore(`tmp\n${line}`));
  expect(rules.map((one) => one.mayKeepBelow("tmp"))).toEqual([true, false, false, true]);
});

test("a malformed pattern is refused by name", () => {
  expect(() => new DockerIgnore("[z-a]")).toThrow('"[z-a]" is not a valid pattern');
});
