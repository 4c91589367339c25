import { expect, test } from "bun:test";
import { settledWarnings } from "./settled_warnings.ts";
import { CellError } from "../../base/mod.ts";
import { askStanding } from "../identity/mod.ts";

test("a deploy does not warn of a new member that only the leader has reached so far", async () => {
  const answers = [["c cannot be reached", "one machine"], ["one machine"]];
  const members = (["leader", "voter", "voter"] as const).map((role) => ({ role, is_reachable: true }));
  const noMethod = new CellError("NOT_FOUND", "consensus has no method standing.", { data: { started: false } });
  const olderMember = {
    call: (method: string): Promise<unknown> =>
      method === "status" ? Promise.resolve({ warnings: answers.shift()! }) : Promise.reject(noMethod),
  };
  const store = {
    members: () => Promise.resolve(members),
    standing: () => askStanding(olderMember),
  };
  expect(await settledWarnings(store, 3)).toEqual(["one machine"]);
});
