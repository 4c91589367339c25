import { expect, test } from "bun:test";
import { settledWarnings } from "./settled_warnings.ts";
import type { MemberStanding } from "../role_api.ts";

test("a deploy does not warn of a new member that only the leader has reached so far", async () => {
  const answers = [
    { misses_voters: true, status: { warnings: ["c cannot be reached", "one machine"] } },
    { misses_voters: false, status: { warnings: ["one machine"] } },
  ];
  const members = (["leader", "voter", "voter"] as const).map((role) => ({ role, is_reachable: true }));
  const store = {
    members: () => Promise.resolve(members),
    standing: () => Promise.resolve(answers.shift() as MemberStanding),
  };
  expect(await settledWarnings(store, 3)).toEqual(["one machine"]);
});
