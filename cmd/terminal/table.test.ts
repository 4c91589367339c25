import { expect, test } from "bun:test";
import { styleFor } from "./color.ts";
import { table, titledTable } from "./table.ts";

const PLAIN = styleFor(false, {});

test("columns are as wide as their widest cell and lean to their side", () => {
  const lines = table(
    [{ title: "NAME", align: "left" }, { title: "CALLS", align: "right" }, { title: "LAST", align: "left" }],
    [["a", "1", "x"], ["longer", "1,000,000", ""]],
  );
  expect(lines).toEqual(["NAME        CALLS  LAST", "a               1  x", "longer  1,000,000"]);
});

test("what counts is how wide a cell is shown, not how long it is", () => {
  const lines = table(
    [{ title: "N", align: "left" }, { title: "X", align: "left" }],
    [[styleFor(true, {}).red("red"), "1"], ["日本", "2"]],
  );
  expect(lines.map((line) => Bun.stringWidth(line))).toEqual(
    [7, 7, 7],
  );
});

test("a row that is printed alone is as wide as its columns' minimum", () => {
  const columns = [{ title: "N", align: "right", widthMin: 6 }] as const;
  expect(table(columns, [])).toEqual(["     N"]);
  expect(table(columns, [["12"]])[1]).toBe("    12");
});

test("what there is no room for is left out, the least important first", () => {
  const columns = [
    { title: "A", align: "left" },
    { title: "BB", align: "left", leftOut: 2 },
    { title: "CCC", align: "left", leftOut: 1 },
  ] as const;
  const rows = [["a", "b", "c"]];
  expect(titledTable(columns, rows, PLAIN, 10)).toEqual(["A  BB  CCC", "a  b   c"]);
  expect(titledTable(columns, rows, PLAIN, 9)).toEqual(["A  BB", "a  b"]);
  expect(titledTable(columns, rows, PLAIN, 4)).toEqual(["A", "a"]);
  expect(titledTable(columns, rows, PLAIN, 0)).toEqual(["A", "a"]);
});

test("a cell stays on its line and is as wide as its control characters are shown", () => {
  const columns = [{ title: "N", align: "left" }, { title: "X", align: "left" }] as const;
  const rows = [["a\nb\x1b[2J", "1"]];
  expect(table(columns, rows)).toEqual([`N${" ".repeat(18)}X`, "a\\u000ab\\u001b[2J  1"]);
  expect(titledTable(columns, rows, PLAIN, 20)).toHaveLength(2);
});
