import { expect, test } from "bun:test";
import { parseJson } from "../../schema/json/mod.ts";
import { parseBody } from "./parse_body.ts";

test.each([
  "9007199254740993",
  "[-9223372036854775808, 18446744073709551615, 1234567890123456, 1]",
  '{"a":{"b":[9007199254740993]},"9007199254740993":"9007199254740993"}',
  '["\\" 9007199254740993", "\\\\", 9007199254740993, "\\u00229007199254740993"]',
  "[0.90071992547409931, 9007199254740993.5, 9007199254740993e1, 1e-0000000000000001]",
  '{"__proto__":9007199254740993}',
])("%s is read as `cell call` reads it", (text) => {
  expect(parseBody(text, "the body")).toStrictEqual(parseJson(text, "the body"));
});

test("a long integer makes no wrong JSON right, and any depth is read", () => {
  expect(() => parseBody("{9007199254740993:1}", "the body")).toThrow("the body: expected JSON");
  expect(parseBody(`${"[".repeat(100_000)}9007199254740993${"]".repeat(100_000)}`, "the body")).toBeArray();
});
