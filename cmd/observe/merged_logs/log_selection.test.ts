import { expect, test } from "bun:test";
import type { LogLine } from "../../../lib/host/logs/mod.ts";
import { isSelected } from "./log_selection.ts";

const QUERY = { service: "web", last: 5, follow: false };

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
  expect(lines.map(isSelected({ ...QUERY, until: new Date(1) }))).toEqual([true, false, true]);
});
