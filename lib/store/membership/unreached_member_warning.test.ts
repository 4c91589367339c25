import { expect, test } from "bun:test";
import { settledWarnings } from "./settled_warnings.ts";
import { UNREACHED } from "./group_membership.ts";

test("a deploy does not warn of a new member that only the leader has reached so far", async () => {
  const answers = [[`c ${UNREACHED}`, "one machine"], ["one machine"]];
  const members = (["leader", "voter", "voter"] as const).map((role) => ({ role, is_reachable: true }));
  const store = {
    members: () => Promise.resolve(members),
    status: () => Promise.resolve({ warnings: answers.shift()! }),
  };
  expect(await settledWarnings(store, 3)).toEqual(["one machine"]);
});
