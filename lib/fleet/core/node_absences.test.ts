import { expect, test } from "bun:test";
import { DAY, type Labels } from "../../base/mod.ts";
import { PUBLIC_LABEL } from "./first_data_node.ts";
import type { MemberNode } from "./fleet_membership.ts";
import { LAPTOP_LABEL, NodeAbsences } from "./node_absences.ts";

/** Each word lists the nodes that node a sees alive on one day. */
const CASES: [what: string, days: string, labels: Labels, staysUp: boolean][] = [
  ["a node that has joined and rebooted once stays up", "ab abc ab abc", {}, true],
  ["a node that has returned twice comes and goes", "abc ab abc ab abc", {}, false],
  ["a return is forgotten after a week", "abc ab abc ab abc abc abc abc abc", {}, true],
  ["a node that loses its own network blames no other", "abc ab a abc ab a ab abc", {}, true],
  ["a laptop comes and goes before it was ever away", "abc", { [LAPTOP_LABEL]: "1" }, false],
  ["a public node stays up", "abc ab abc ab abc", { [PUBLIC_LABEL]: "1" }, true],
];

test.each(CASES)("%s", (_, days, labels, staysUp) => {
  const absences = new NodeAbsences();
  const lists = days.split(" ");
  lists.forEach((live, day) => absences.setMembers([...live].map((id) => ({ id, isLive: true })), day * DAY));
  expect(absences.staysUp({ id: "c", labels } as MemberNode, lists.length * DAY)).toBe(staysUp);
});
