import { expect, test } from "bun:test";
import { nameCell, nameList, nodesText } from "./name_list.ts";

const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `n${index + 1}`);

test("names are listed as in a sentence, and many are counted", () => {
  expect([0, 1, 2, 3, 100].map((count) => nameList(names(count))))
    .toEqual(["", "n1", "n1 and n2", "n1, n2 and n3", "n1, n2, n3, n4, n5 and 95 more"]);
  expect([0, 2].map((count) => nameCell(names(count)))).toEqual(["-", "n1, n2"]);
});

test("nodes are named unless they are all", () => {
  expect([1, 2, 3, 12].map((count) => nodesText(names(count), count))).toEqual(["n1", "both", "all three", "all 12"]);
  expect(nodesText(names(2), 3)).toBe("n1 and n2");
});
