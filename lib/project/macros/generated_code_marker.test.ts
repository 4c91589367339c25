import { expect, test } from "bun:test";
import { isSource, markedText } from "./generated_code_marker.ts";
import { plainText } from "./text_digest.ts";

const MARK = "// Written by `cell expand`. Do not edit it.\n";

test.each([
  ["f();\n", `${MARK}f();\n`],
  ["#!/bin/bun\nf();\n", `#!/bin/bun\n${MARK}f();\n`],
  ["#!/bin/bun\r\nf();\r\n", `#!/bin/bun\r\n${MARK}f();\r\n`],
  ["#!/bin/bun", `#!/bin/bun\n${MARK}`],
  ["\uFEFF#!/bin/bun\nf();\n", `#!/bin/bun\n${MARK}f();\n`],
  ["\uFEFFf();\n", `${MARK}f();\n`],
])("the mark of %j stands first, or behind the hashbang", (text, marked) => {
  expect(markedText("a.js", text)).toBe(marked);
  expect(isSource("a.js", plainText(marked))).toBe(false);
  expect(isSource("a.js", plainText(text))).toBe(true);
});
