import { expect, test } from "bun:test";
import type { EventParty } from "../../service/agent_api/mod.ts";
import { withLastParties } from "./late_outcomes.ts";

test("a late agent's last answer about the same event stands", async () => {
  const parties = [{ service: "a", node: "n", events: "{}" }];
  const answers: EventParty[][] = [parties];
  const partiesOf = withLastParties(() => Promise.resolve(answers.shift() ?? "late"));
  expect([await partiesOf("paid"), await partiesOf("paid"), await partiesOf("sent")]).toEqual([parties, parties, []]);
});
