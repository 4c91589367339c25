import { expect, test } from "bun:test";
import { chosenGroup, isRecoveryOf, newGroupName, successorGroupName } from "./group_name.ts";

test("of several stores, clients use one that was made in the cluster, else the oldest, whoever asks", () => {
  const brought = newGroupName("b");
  const own = newGroupName("a");
  const late = newGroupName("a");
  for (const groups of [[brought, own, late], [late, brought, own]]) {
    expect(chosenGroup(groups, "a")).toBe(own);
    expect(chosenGroup(groups, "c")).toBe(brought);
    expect(chosenGroup(groups, undefined)).toBe(brought);
  }
  expect(chosenGroup([], "a")).toBeUndefined();
});

test("a successor comes before the first store, and before successors with smaller revisions", () => {
  const [first, second, third] = [
    newGroupName("c"),
    successorGroupName("c", 2 ** 40, "recovered"),
    successorGroupName("c", 2 ** 50, "deployed"),
  ] as const;
  expect(chosenGroup([first, second], "c")).toBe(second);
  expect(chosenGroup([second, third, first], "c")).toBe(third);
  expect([isRecoveryOf(second, first), isRecoveryOf(third, first), isRecoveryOf(second, newGroupName("d"))])
    .toEqual([true, false, false]);
});
