import { expect, test } from "bun:test";
import { MIB } from "../../lib/base/mod.ts";
import { stdinJson } from "./stdin_json.ts";
import { stdinLines } from "./stdin_lines.ts";

async function values(text: string): Promise<[line: number, value: unknown][]> {
  const found: [number, unknown][] = [];
  const input = async function* () {
    yield new TextEncoder().encode(text);
  };
  for await (const { line, value } of stdinJson(stdinLines(input()))) found.push([line, value]);
  return found;
}

test("a value stands on a line, or on several", async () => {
  expect(await values('1\n"a"\n\n{"a":[1,2]}\n')).toEqual([[1, 1], [2, "a"], [4, { a: [1, 2] }]]);
  const value = { 'a "}': ["]", "\\", { b: null }], c: [] };
  const indented = JSON.stringify(value, null, 2);
  expect(await values(`${indented}\n${indented}\n7`)).toEqual([
    [1, value],
    [1 + indented.split("\n").length, value],
    [1 + 2 * indented.split("\n").length, 7],
  ]);
  const text = "}".repeat(8 * MIB);
  expect(await values(`{"text":"${text}","list":[\n1\n],\n"last":2}`)).toEqual([[1, { text, list: [1], last: 2 }]]);
  expect(await values('{\n"a"\n:\n1\n,\n"b"\n:\n[\n]\n}')).toEqual([[1, { a: 1, b: [] }]]);
});

test("a line that cannot be gone on with is refused at once, with the place where the value begins", async () => {
  for (const text of ['{"a":1\n{"a":2}\n', '{"a":1', '["a\nb"]', "nothing\n1", '{\n"a": x\n}', "]", "[1\n]]"]) {
    await expect(values(`0\n${text}`), text).rejects.toThrow("stdin, line 2: expected JSON");
  }
});
