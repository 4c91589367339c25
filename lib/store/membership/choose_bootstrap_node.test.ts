import { expect, test } from "bun:test";
import type { Member as Node } from "../../service/agent_api/mod.ts";
import { bootstrapNode } from "./choose_bootstrap_node.ts";

function node(id: string, isAuthority: boolean, state: Node["state"] = "alive"): Node {
  const place = { address: "", region: "", zone: "", version: "", instances: 0 };
  return { name: id, id, state, sinceMs: 0, isSelf: false, isAuthority, ...place };
}

test("of several nodes that hold the authority's key all agree on one that founds, whether or not it answers", () => {
  const plain = node("a", false);
  const first = node("b", true, "failed");
  const second = node("c", true);
  expect(bootstrapNode([plain, second, first])).toBe(first);
  expect(bootstrapNode([first, second, plain])).toBe(first);
  expect(bootstrapNode([plain])).toBeUndefined();
});
