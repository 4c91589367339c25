import { expect, test } from "bun:test";
import { readTypedLine, type TypedLine } from "./typed_line_parser.ts";

const BREAKS = " \t\n\"'><=;|&(:";

test("words are those that the program would get", () => {
  const cases: [string, string[]][] = [
    ["cell ", ["cell", ""]],
    ["cell ca", ["cell", "ca"]],
    ["cell  call   x ", ["cell", "call", "x", ""]],
    [`cell call x 'a b' "c d`, ["cell", "call", "x", "a b", "c d"]],
    ["cell a\\ b", ["cell", "a b"]],
    [`cell "a\\"b" ''`, ["cell", 'a"b', ""]],
    [`cell "a\\b\\$c" 'a\\b'`, ["cell", "a\\b$c", "a\\b"]],
    [`cell $'a\\n\\x1b\\xc2\\x85\\'b' $"c`, ["cell", "a\n\x1b\x85'b", "c"]],
    ["cell a\\", ["cell", "a"]],
    ["cell a$'\\x0a\\x0", ["cell", "a\n"]],
    ["cell a$'b\\xe2\\x80\\x", ["cell", "ab"]],
    ["cell a\u3000b", ["cell", "a\u3000b"]],
    ["", [""]],
  ];
  for (const [line, words] of cases) expect(readTypedLine(line).words, line).toEqual(words);
});

test("bash replaces what stands behind an open quote, or behind the last break that is not quoted", () => {
  const cases: [string, Pick<TypedLine, "kept" | "quote">][] = [
    ["x mode=fa", { kept: 5, quote: "" }],
    ["x mode=a:b", { kept: 7, quote: "" }],
    ["x 'mode=fa", { kept: 0, quote: "'" }],
    ["x 'mode=f'a", { kept: 0, quote: "" }],
    ['x mode="fa', { kept: 5, quote: '"' }],
    ['x mode=f"a\\"b', { kept: 6, quote: '"' }],
    ["x mode\\=fa", { kept: 0, quote: "" }],
    ["x mode=$'fa", { kept: 5, quote: "$'" }],
    ["x mode= ", { kept: 0, quote: "" }],
  ];
  for (const [line, expected] of cases) expect(readTypedLine(line, BREAKS), line).toMatchObject(expected);
});
