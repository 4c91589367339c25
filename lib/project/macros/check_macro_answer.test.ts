import { expect, test } from "bun:test";
import { checkedAnswer } from "./check_macro_answer.ts";

const TAG = { place: "shop.ts:1:5", macro: "audit.told" };
const file = (path: string, text = "") => ({ files: { [path]: text } });

test.each([
  ["Did you mean files?", { file: {} }],
  ["outside of the project", file("/out.py")],
  ["hidden", file(".git/config")],
  ["node_modules", file("a/Node_Modules/b.js")],
  ["settings", file("package.json")],
  ["settings", file("cell.lock")],
  ["the limit is 64", { files: Object.fromEntries(Array.from({ length: 65 }, (_, n) => [`${n}.py`, ""])) }],
  ["the limit is 1 MiB", file("large.py", "é".repeat(2 ** 19 + 1))],
])("an answer is refused with: %s", (message, answer) => {
  expect(() => checkedAnswer(TAG, answer)).toThrow(message);
});

test("TypeScript and JavaScript get a mark, below the line that names an interpreter", () => {
  const { files } = checkedAnswer(TAG, { files: { "a.ts": "f();", "b.js": "#!/bin/cell\nf();", "c.py": "f()" } });
  const mark = "// Written by `cell expand`. Do not edit it.\n";
  expect(files).toEqual({ "a.ts": `${mark}f();`, "b.js": `#!/bin/cell\n${mark}f();`, "c.py": "f()" });
});
