import { expect, test } from "bun:test";
import type { Item } from "../../../lib/store/client/mod.ts";
import { conditionHolds } from "./numeric_conditions.ts";
import { readTxnText } from "./txn_parser.ts";

test.each<[string | null, string, boolean]>([
  ["5", "> 20", false],
  ["5\n", "< 20", true],
  ["-15", "< -2", true],
  ["-0.5", "< 0", true],
  ["9.5", "> 10.25", false],
  ["20.0", "> 20", false],
  ["9007199254740993", "> 9007199254740992", true],
  [".5", "< 0.2", false],
  ["-.5", "< -.25", true],
  ["5.", "> 20", false],
  ["5", "> 20.", false],
  [".", "< -1", false],
  ["00001e10", "< 00002000", true],
  ["007", "= 7", false],
  ["007", "!= 7", true],
  ["apple", "< pear", true],
  ["5 kg", "> 20", true],
  [null, "< 20", false],
  [null, "!= 20", true],
  [null, "missing", true],
  ["5", "exists", true],
  ["5", "revision = 3", true],
  [null, "revision < 3", true],
])("%j %s is %p", (value, text, expected) => {
  const item = value === null ? null : { key: "k", value, mod_revision: 3 } as Item;
  expect(conditionHolds(readTxnText(`if k ${text}`).if[0]!, item)).toBe(expected);
});
