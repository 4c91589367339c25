import { expect, test } from "bun:test";
import * as t from "../testing/type_builders.ts";
import { jsonOfText, jsonOfWord } from "./unquoted_text.ts";

const RECORD = t.object({ size: t.number });

test("malformed JSON is refused as such, also where it would fit as text", () => {
  for (const type of [RECORD, t.unknown, t.union(t.string, RECORD), t.array(RECORD)]) {
    expect(() => jsonOfWord('{"size":3', type, {})).toThrow('expected JSON, found {"size":3');
  }
  expect(() => jsonOfWord("[1, 2", t.unknown, {})).toThrow("expected JSON");
  expect(() => jsonOfText("{size:3}", RECORD, {})).toThrow("expected JSON");
  expect(() => jsonOfText("[1,", t.array(t.number), {})).toThrow("expected JSON");
});

test("text in brackets stays text", () => {
  expect(jsonOfWord('{"size":3', t.string, {})).toBe('{"size":3');
  expect(jsonOfWord("[draft] title", t.unknown, {})).toBe("[draft] title");
  expect(jsonOfText("[draft]", t.array(t.string), {})).toEqual(["[draft]"]);
});
