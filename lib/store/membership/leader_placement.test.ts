import { expect, test } from "bun:test";
import { betterLeaders } from "./leader_placement.ts";

test.each<[string, (string | null)[], string[], string[]]>([
  ["moves from a VPS to two boards of one home", [null, "home", "home"], [], ["1", "2"]],
  ["stays on a board", ["home", "home", null], [], []],
  ["stays if all voters share a router", ["home", "home", "home"], [], []],
  ["stays if the boards are in two homes", [null, "home", "office"], [], []],
  ["stays if the others are public", ["home", null, null], [], []],
  ["stays if one of two boards is unfit", [null, "home", "home"], ["2"], []],
])("leadership %s", (_, routers, unfit, better) => {
  const voters = routers.map((router, index) => ({ id: `${index}`, router, isFit: !unfit.includes(`${index}`) }));
  expect(betterLeaders("0", voters)).toEqual(better);
});
