import { expect, test } from "bun:test";
import { imageNodesOf } from "./image_nodes.ts";

/** Each letter is a node. */
function holders(nodes: string, chosen = "", copies = ""): string {
  const fitting = [...nodes].map((id) => ({ id, isChosen: chosen.includes(id), hasCopy: copies.includes(id) }));
  return imageNodesOf("web", fitting).map(({ id }) => id).join("");
}

test("every node with a replica or a copy of the data has the image", () => {
  expect(holders("abcdefg", "a", "acfg")).toBe("acfg");
});

test("three nodes have an image, and all nodes choose the same", () => {
  expect(holders("abcdefg", "d")).toMatch(/^d..$/);
  expect(holders("gfedcba", "d")).toBe(holders("abcdefg", "d"));
  expect(holders("ab")).toHaveLength(2);
});
