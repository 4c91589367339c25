import { expect, test } from "bun:test";
import type { Member } from "../../service/agent_api/mod.ts";
import { findRemovalTarget } from "./removal_target.ts";

const ann = (digit: string, state: Member["state"]): Member =>
  ({ name: "ann", id: digit.repeat(32), state, isSelf: false }) as Member;

test("a name that a failed node shares with a live one removes neither, and an id does", () => {
  const members = [ann("a", "failed"), ann("b", "alive")];
  expect(() => findRemovalTarget("ann", members, [])).toThrow("aaaaaaaa (failed), bbbbbbbb (alive)");
  expect(findRemovalTarget("aaaaaaaa", members, [])).toBe(members[0]!);
});

test("a name that a live node shares with one that has left means the live node", () => {
  const members = [ann("a", "left"), ann("b", "alive")];
  expect(findRemovalTarget("ann", members, [])).toBe(members[1]!);
});
