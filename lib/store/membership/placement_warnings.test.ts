import { expect, test } from "bun:test";
import { placementWarnings } from "./placement_warnings.ts";

const warningsOf = (nodes: string) => placementWarnings([...nodes].map((node, index) => `${node}.${index}.x`));

test.each(["a", "abc", "aabbc", "aabcd"])("members on the nodes %s need no warning", (nodes) => {
  expect(warningsOf(nodes)).toEqual([]);
});

test.each([
  ["ab", "there are two members"],
  ["aaa", "all members are on one machine"],
  ["aab", "2 of 3 members are on one machine"],
  ["abbc", "2 of 4 members are on one machine"],
  ["abbbc", "3 of 5 members are on one machine"],
])("members on the nodes %s get the warning: %s", (nodes, warning) => {
  expect(warningsOf(nodes)).toEqual([expect.stringContaining(warning)]);
});
