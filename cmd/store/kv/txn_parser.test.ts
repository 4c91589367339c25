import { expect, test } from "bun:test";
import { UsageError } from "../../../lib/base/mod.ts";
import { depthCheck, readTxnText } from "./txn_parser.ts";

test("a transaction is read line by line", () => {
  const text = `# who opens, counts
if door = open
if count > 9
if "the key" revision != 12
if lock missing

put door "shut \\"now\\""
add count -1
del old
del --prefix tmp/
get door
ls config/`;
  expect(readTxnText(text)).toEqual({
    if: [
      { key: "door", is: "equal", value: "open" },
      { key: "count", is: "greater", value: "9" },
      { key: "the key", is: "different", mod_revision: 12 },
      { key: "lock", exists: false },
    ],
    then: [
      { op: "write", key: "door", value: 'shut "now"' },
      { op: "add", key: "count", by: -1n },
      { op: "delete", key: "old" },
      { op: "delete", prefix: "tmp/" },
      { op: "range", key: "door" },
      { op: "range", prefix: "config/" },
    ],
    else: [],
  });
  expect(readTxnText("if a exists\nput a 1\nelse get a").else).toEqual([{ op: "range", key: "a" }]);
});

test("a key may be named like a word of the language", () => {
  expect(readTxnText("if exists exists\nput else constructor\nput revision =")).toEqual({
    if: [{ key: "exists", exists: true }],
    then: [{ op: "write", key: "else", value: "constructor" }, { op: "write", key: "revision", value: "=" }],
    else: [],
  });
});

test("what is no transaction is refused with its line and what was expected", () => {
  const cases: [string, string][] = [
    ["put a 1\nputt b 2", 'line 2: expected if, else, put, add, del, get, ls; found "putt"'],
    ["put a", 'expected put KEY VALUE; found "put a"'],
    ["put a b c", '"double quotes"'],
    ["add a one", "expected add KEY NUMBER"],
    ["add a 1.5", "expected add KEY NUMBER"],
    ["del --prefix", "line 1"],
    ['del --prefix ""', "expected del KEY, or del --prefix PREFIX"],
    ["if a", "expected if KEY exists"],
    ["if a ~ 3", "expected if KEY exists"],
    ["if a constructor 3", "expected if KEY exists"],
    ["if a revision = x", "expected if KEY exists"],
    ["if a exists b", "expected if KEY exists"],
    ['put a "\\q"', "as JSON has it"],
    ["else", "line 1"],
    ["else add a 1", "add cannot follow else"],
    ["add a 1\nelse get a", "not both"],
    ["add a 1\nadd a 1", 'adds to "a" more than once: add the sum instead'],
    ["add tmp/a 1\ndel --prefix tmp/", 'adds to "tmp/a" cannot also put or delete it'],
  ];
  for (const [text, message] of cases) {
    const read = () => readTxnText(text);
    expect(read, text).toThrow(UsageError);
    expect(read, text).toThrow(message);
  }
});

test("reading ends at the first operation too many", () => {
  expect(readTxnText("get a\n".repeat(128)).then).toHaveLength(128);
  expect(() => readTxnText(`${"get a\n".repeat(129)}nonsense`)).toThrow("at most 128 conditions");
});

test("deep JSON is refused at the chunk that makes it too deep, and brackets in the text form are values", () => {
  const brackets = Buffer.from("[".repeat(300));
  const ofJson = depthCheck();
  const ofText = depthCheck();
  for (const chunk of [Buffer.from(' {"if":'), brackets]) ofJson(chunk);
  expect(() => ofJson(brackets)).toThrow("nested deeper than 500");
  for (const chunk of [Buffer.from("put key "), brackets, brackets]) expect(() => ofText(chunk)).not.toThrow();
});
