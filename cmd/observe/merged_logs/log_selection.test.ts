import { expect, test } from "bun:test";
import { LINES_MAX, type LogLine } from "../../../lib/host/logs/mod.ts";
import { agentQuery, isSelected } from "./log_selection.ts";

const QUERY = { service: "web", last: 5, follow: false };

test("an agent is asked for its longest listing only if the selection has an end", () => {
  expect(agentQuery(QUERY)).toEqual(QUERY);
  expect(agentQuery({ ...QUERY, untilMs: 1 })).toEqual({ ...QUERY, last: LINES_MAX });
});

test("of the lines after the end, only the agent's note about omitted lines stays", () => {
  const line = (timeMs: number, text = ""): LogLine => ({
    instance: "web@1",
    time: new Date(timeMs),
    stream: "system",
    text,
  });
  const lines = [
    line(1),
    line(2),
    line(2, "earlier lines are left out: one listing has at most 100,000 lines or 64 MiB"),
  ];
  expect(lines.map((one) => isSelected(one, { ...QUERY, untilMs: 1 }))).toEqual([true, false, true]);
});
