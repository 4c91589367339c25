import { expect, test } from "bun:test";
import { SECOND } from "../../base/mod.ts";
import type { MemberState } from "../../service/agent_api/mod.ts";
import { MemberChanges } from "./members.ts";

test.each<[string, MemberState[], string[]]>([
  ["a refuted suspicion is no event", ["alive", "suspect", "alive"], []],
  ["a loss dates from the suspicion", ["alive", "suspect", "failed", "failed", "alive"], [
    "node-lost 30",
    "node-back 120",
  ]],
  ["a goodbye is no loss", ["alive", "left"], ["node-stopped 30"]],
  ["a new agent gets time to find a member", ["failed", "failed", "alive"], []],
  ["a member that a new agent does not find is lost", ["failed", "failed", "failed"], ["node-lost 0"]],
])("%s", (_title, states, expected) => {
  const changes = new MemberChanges();
  const entries = states.flatMap((state, step) =>
    changes.see([{ id: "1", name: "ann", state, sinceMs: 0, version: "1" }], step * 30 * SECOND)
  );
  expect(entries.map(({ kind, at }) => `${kind} ${at.getTime() / SECOND}`)).toEqual(expected);
});

test("an absence includes the time before the agent's start", () => {
  const changes = new MemberChanges();
  const entries = (["failed", "failed", "alive"] as const).flatMap((state, step) =>
    changes.see([{ id: "1", name: "ann", state, sinceMs: 500 * SECOND, version: "1" }], step * 60 * SECOND)
  );
  expect(entries).toMatchObject([{ text: "is still away", at: new Date(0) }, { lengthMs: 620 * SECOND }]);
});
