import { expect, test } from "bun:test";
import { parseToml } from "./parse_toml.ts";

test("TOML is read as it was copied from a chat or saved by an old Mac", () => {
  const expected = { cell: { name: "shop", note: "a “b”\u00a0c" } };
  const clean = '[cell]\nname = "shop"\nnote = "a “b”\u00a0c"\n';
  expect(parseToml(clean)).toEqual(expected);
  const plain = { cell: { name: "shop", count: 2 } };
  for (
    const text of [
      '[cell]\rname = "shop"\rcount = 2\r',
      '```toml\n[cell]\nname = "shop"\ncount = 2\n```\n',
      "[cell]\nname = “shop”\ncount = 2\n",
      '[cell]\nname\u00a0=\u00a0"shop"\n\u00a0count = 2\n',
    ]
  ) expect(parseToml(text), text).toEqual(plain);
});

test("what is no TOML says what is wrong with the text as it is", () => {
  expect(() => parseToml("[cell\n“")).toThrow(messageOf(() => Bun.TOML.parse("[cell\n“")));
});

function messageOf(attempt: () => unknown): string {
  try {
    return String(attempt());
  } catch (error) {
    return (error as Error).message;
  }
}
