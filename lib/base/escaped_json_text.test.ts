import { expect, test } from "bun:test";
import { jsonText } from "./escaped_json_text.ts";

test("no control character is left in JSON, in names or values, and a reader gets the same value", () => {
  const controls = [...Array(0xa0).keys()].map((code) => String.fromCharCode(code)).join("") +
    "\u202a\u202e\u2066\u2069";
  const value = { [controls]: [controls], "größe 日本 \u200f🙂": 1 };
  const text = jsonText(value);
  expect(text).toContain("\\u007f\\u0080");
  expect(text).toContain("größe 日本 \u200f🙂");
  expect(text).not.toMatch(/[\p{Cc}\u202a-\u202e\u2066-\u2069]/u);
  expect(JSON.parse(text)).toEqual(value);
  expect(jsonText({ a: 1 }, 2)).toBe('{\n  "a": 1\n}');
});
