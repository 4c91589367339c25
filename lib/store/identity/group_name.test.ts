import { expect, test } from "bun:test";
import { chosenGroup, newGroupName } from "./group_name.ts";

test("of several stores, clients use one that was made in the cluster, else the oldest, whoever asks", () => {
  const [brought, own, late] = [newGroupName("b"), newGroupName("a"), newGroupName("a")];
  for (const groups of [[brought, own, late], [late, brought, own]]) {
    expect(chosenGroup(groups, "a")).toBe(own);
    expect(chosenGroup(groups, "c")).toBe(brought);
    expect(chosenGroup(groups, undefined)).toBe(brought);
  }
  expect(chosenGroup([], "a")).toBeUndefined();
});
