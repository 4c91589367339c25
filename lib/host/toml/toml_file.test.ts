import { expect, test } from "bun:test";
import { TomlFile } from "./toml_file.ts";

test.each([
  ["the same key in an earlier table", "[a]\nn = 1\n\n[a.b]\nm = 1\nn = 2", "a.b.n", 6],
  ["the same key in a later table", "[a.b]\nn = 2\n[a]\nn = 1", "a.n", 4],
  ["a key that begins alike", "[a]\nn-x = 1\nn = 2", "a.n", 3],
  ["a table of the key's name", "[b.n]\n[a]\nn = 2", "a.n", 3],
  ["the key in a text of several lines", '[a]\nt = """\n[a]\nn = 1\n"""\nn = 2', "a.n", 6],
  ["a list of several lines", '[a]\nm = [\n["x"],\n]\nn = [\n1,\n]', "a.n", 5],
  ["dotted and quoted keys", "a.m = 1\n\"a\" . 'n' = 2", "a.n", 2],
  ["an inline table", "[a]\nn = 1\nb = { n = 2 }", "a.b.n", 3],
  ["an inline table of several lines", "[a]\nb = {\n  m = 1,\n  n = 2,\n}", "a.b.n", 4],
  ["a missing key, at its table", "n = 1\n[a]\nm = 1", "a.n", 2],
  ["the line ends of Windows", "[b]\r\nn = 1\r\n[a]\r\nn = 2\r\n", "a.n", 4],
  ["the line ends of an old Mac", "[b]\rn = 1\r[a]\rn = 2\r", "a.n", 4],
  ["a block from a chat", "```toml\n[a]\nm = “x”\nn = 2\n```", "a.n", 4],
  ["thousands of lines", `[a]\n${"#\n".repeat(3000)}n = 2`, "a.n", 3002],
])("the line of a key is found in spite of %s", (_, text, path, line) => {
  expect(new TomlFile("f", text).placeOf(path.split("."))).toBe(`f:${line}`);
});

test("the advice to use quotes is about the line that is no TOML", () => {
  const parse = (text: string) => () => new TomlFile("f", text).parse();
  expect(parse('t = """\na = 1s\n"""\nb = 5m')).toThrow(/^f:4: it is not TOML.* in quotes: b = "5m"$/);
  expect(parse("a = 1\r[b\rc = 5m")).toThrow(/^f:2: it is not TOML(?!.*in quotes)/);
});
