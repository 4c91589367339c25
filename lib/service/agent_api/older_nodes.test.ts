import { expect, test } from "bun:test";
import { olderNodesText } from "./older_nodes.ts";

test("only running nodes before 0.4.0 are named, each with its version", () => {
  const current = [{ name: "ann", version: "0.4.0" }, { name: "bob", version: "0.10.0" }];
  const off = { name: "cid", version: "0.2.0", state: "failed" };
  expect(olderNodesText([...current, off])).toBeUndefined();
  expect(olderNodesText([...current, { name: "dan", version: "0.3.0", state: "alive" }]))
    .toStartWith("node dan runs Cell 0.3.0, and this version works only with 0.4.0 or later. Stop all nodes");
});
