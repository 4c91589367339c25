import { expect, test } from "bun:test";
import { diagnoseOutage } from "./diagnose_outage.ts";

test("a member without a majority points to the list of nodes, since its own node is healthy", () => {
  const configuration = {
    voters: ["a", "b", "c"],
    outgoing: [],
    learners: [],
    learnersNext: [],
    joining: [],
    autoLeave: false,
  };
  expect(diagnoseOutage("a", { configuration, leaderId: undefined }, () => false)).toMatch(/1 of 3 .* cell members /);
});
