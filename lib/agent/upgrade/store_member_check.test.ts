import { expect, test } from "bun:test";
import type { MemberStatus } from "../../store/client/mod.ts";
import { StoreMemberCheck } from "./store_member_check.ts";

test("a member has rejoined when a leader reaches it, and it has the entries that the leader had at first", () => {
  const check = new StoreMemberCheck();
  const leader = (log_index: number): MemberStatus => ({ member: "a", role: "leader", is_reachable: true, log_index });
  const own = (log_index: number): MemberStatus => ({ member: "b", role: "voter", is_reachable: true, log_index });
  expect(check.judge("b", [own(5)])).toContain("not in touch");
  expect(check.judge("b", [leader(9), { ...own(9), is_reachable: false }])).toContain("not in touch");
  expect(check.judge("b", [leader(9), own(5)])).toContain("not caught up");
  expect(check.judge("b", [leader(12), own(10)])).toBeUndefined();
});
