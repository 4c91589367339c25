import { expect, test } from "bun:test";
import { withItem, withSetting } from "./file_change.ts";

const file = (text: string) => ({ path: "cell.toml", from: "cell.toml", text, lines: [] });

test.each([
  ["", '[cell.env]\nA = "1"\n'],
  ["[cell] # no line end", '[cell] # no line end\n\n[cell.env]\nA = "1"\n'],
  [
    "[cell.env]\r\nB = 2\r\n\r\n# site\r\n[cell.http]\r\n",
    '[cell.env]\r\nB = 2\r\nA = "1"\r\n\r\n# site\r\n[cell.http]\r\n',
  ],
  [
    '[ cell . "env" ]\nB = """\n[cell.http]\n# text"""\n',
    '[ cell . "env" ]\nB = """\n[cell.http]\n# text"""\nA = "1"\n',
  ],
  ["[cell.env]\nB = 2\n\n# [cell.data]\n", '[cell.env]\nB = 2\nA = "1"\n\n# [cell.data]\n'],
  ["[cell]\nenv.B = 2\n", '[cell]\nenv.B = 2\nenv.A = "1"\n'],
  ['[cell]\nenv = { B = "{" } # mine\n', '[cell]\nenv = { A = "1", B = "{" } # mine\n'],
  ["[cell]\nenv = {}\n", '[cell]\nenv = { A = "1" }\n'],
  ["cell = { name = 'x' }\n", `cell = { env.A = "1", name = 'x' }\n`],
])("a new variable changes nothing else of %j", (before, after) => {
  expect(withSetting(file(before), ["cell", "env", "A"], "1").text).toBe(after);
});

test.each([
  ['uses = ["a"] # ["b"]', 'uses = ["a", "db"] # ["b"]'],
  ["uses = [ ]", 'uses = ["db" ]'],
  ["uses = 'a'", 'uses = ["a", "db"]'],
  ['uses = [\n  "a", # "first"\n  "b",\n]', 'uses = [\n  "a", # "first"\n  "b", "db",\n]'],
  ['uses = ["db"]', 'uses = ["db"]'],
])("a new item changes nothing else of %j", (before, after) => {
  expect(withItem(file(`[cell]\n${before}`), ["cell", "uses"], "db").text).toBe(`[cell]\n${after}`);
});

test("only the changed lines are shown", () => {
  const { lines } = withItem(file('[cell]\nuses = [\n  "a",\n]\n'), ["cell", "uses"], "db");
  expect(lines).toEqual(['-  "a",', '+  "a", "db",']);
});

test("a value without a place is refused with the line to write", () => {
  expect(() => withItem(file("[cell]\nuses = [\u201ca\u201d]"), ["cell", "uses"], "db")).toThrow('uses = ["a", "db"]');
});
