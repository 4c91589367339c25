import { expect, test } from "bun:test";
import { parseToml } from "../../host/toml/mod.ts";
import { setting } from "./proposal.ts";
import { tomlText } from "./toml_text.ts";

test("settings are grouped by table, below their comments", () => {
  expect(tomlText([
    ...setting("cell", "name", "shop"),
    { table: "cell.http", comment: "Not public." },
    ...setting("cell", "files", []),
    ...setting("cell", "command", ["sh", "-c", 'echo "$A"'], "One\nkey = 2"),
  ])).toBe(
    `[cell]\nname = "shop"\n# One\n# key = 2\ncommand = ["sh", "-c", 'echo "$A"']\n\n# Not public.\n[cell.http]\n`,
  );
});

test("any key and value are read back as they were", () => {
  const texts = ["", 'it\'s "so"', "a\\b", "a\n\t\r\f\b\x01\x7f", "é😀", "'''", "x".repeat(200)];
  const value = { "/etc/a.conf": { template: "${A}" }, n: 1, on: true };
  const text = tomlText([...setting("cell", "a.b", texts), ...setting("cell", "c", value)]);
  expect(parseToml(text)).toEqual({ cell: { "a.b": texts, c: value } });
});
